// The plan as plain values, with all defaults. schema.ts defines it, parse.ts reads it, print.ts writes it.

import type * as z from 'zod';
import { canonicalHost, httpsUrl, isIpAddress, isUnspecified, isWildcardName } from './address.ts';
import type { DeepReadonly, planSchema } from './schema.ts';
import { defaultPki, planVersion } from './values.ts';

export type Plan = DeepReadonly<z.output<typeof planSchema>> & {
  /** No field of the file. Set while members keep their history, because no apply has enabled compaction yet. */
  readonly awaitsCompaction?: true;
  /** No field of the file. The names of its entries with `removed`, which `members` lacks. */
  readonly removedMembers?: readonly string[];
};
export type Member = Plan['members'][number];
export type Role = Plan['access']['roles'][number];
export type User = Plan['access']['users'][number];
export type EngineName = Plan['cluster']['engine'];
export type Settings = NonNullable<Plan['cluster']['settings']>;
export type RunMode = Plan['cluster']['run'];
export type CipherSuite = NonNullable<Plan['cluster']['cipherSuites']>[number];
export type KeyType = Plan['pki']['keyType'];
export type Access = Role['permissions'][number]['access'];
export type PortalSettings = NonNullable<Plan['portal']>;
export type SignInSettings = NonNullable<PortalSettings['signIn']>;
export type JobSettings = NonNullable<PortalSettings['jobs']>[number];

/** A member as a command adds it: `addresses` may be left out. */
export type NewMember = Omit<Member, 'addresses'> & Partial<Pick<Member, 'addresses'>>;

/** The name of the administrator and of its role, which exist in every cluster with auth enabled. */
export const rootUserAndRole = 'root';

export const defaultIntermediateDays = 1825;

/** Returns the plan's users, beginning with root, which is included even if the plan does not declare it. */
export function usersOf(plan: Plan): readonly User[] {
  const declared = plan.access.users.find((user) => user.name === rootUserAndRole);
  const others = plan.access.users.filter((user) => user.name !== rootUserAndRole);
  return [declared ?? { name: rootUserAndRole, roles: [rootUserAndRole], password: false }, ...others];
}

const usersByName = new WeakMap<Plan, ReadonlyMap<string, User>>();

/** Returns the plan's user with this name, which may be root. A command may look up thousands, so they are indexed. */
export const findUser = (plan: Plan, name: string): User | undefined =>
  usersByName.getOrInsertComputed(plan, () => new Map(usersOf(plan).map((user) => [user.name, user]))).get(name);

/** The users whose certificates are in DIR. */
export const kitUsersOf = (plan: Plan): readonly User[] =>
  hasCluster(plan) ? usersOf(plan).filter(({ key }) => key === undefined || key === 'elsewhere') : [];

/** The plan's settings for backups, with defaults. */
export const backupSettings = ({ upkeep }: Plan) => ({ keep: 14, everyHours: 24, ...upkeep?.backups });

/** Whether the user installs the members' files on their hosts. */
export const isFilesOnly = ({ cluster }: Plan): boolean =>
  cluster.filesOnly === true && (cluster.run === 'systemd' || cluster.run === 'static-pod');

/** Where kubeadm keeps its files on each host, if it runs the members. */
export const kubeadmOf = ({ cluster }: Plan): Plan['cluster']['kubeadm'] =>
  cluster.run === 'external' ? cluster.kubeadm : undefined;

export const hasHostUpkeep = ({ upkeep }: Plan): boolean => upkeep?.onHosts === true;

/** The age keys that backups are encrypted to before they leave their machine; none if they are not encrypted. */
export const backupRecipients = ({ upkeep, admins = [] }: Plan): readonly string[] =>
  upkeep?.backups?.encrypt === true ? admins.map(({ key }) => key) : [];

/** The ports of the n-th member (from 0) on one machine, as in etcd's examples: 2379, 22379, 32379 … */
export function localPorts(index: number): { readonly clientPort: number; readonly peerPort: number } {
  // 62379 is the last of these below 65536. Further members get 2389, 2399 …
  const base = index === 0 ? 2379 : index <= 5 ? (index + 1) * 10_000 + 2379 : 2379 + (index - 5) * 10;
  return { clientPort: base, peerPort: base + 1 };
}

export function nextMemberName({ members }: Plan): string {
  let number = members.length + 1;
  while (members.some(({ name }) => name === `m${number}`)) number += 1;
  return `m${number}`;
}

/** The plan that the wizard creates from its defaults. */
export const defaultPlan: Plan = {
  version: planVersion,
  cluster: { name: 'demo', engine: 'included', run: 'local' },
  members: [0, 1, 2].map((index) => ({
    name: `m${index + 1}`,
    host: '127.0.0.1',
    ...localPorts(index),
    addresses: [],
  })),
  pki: defaultPki,
  access: {
    roles: [{ name: 'app-writer', permissions: [{ access: 'readwrite', prefix: '/app/' }] }],
    users: [{ name: 'app', roles: ['app-writer'], password: false }],
  },
};

/** Used in place of a plan in a DIR that has only a CA and the certificates of `cert issue`. */
export const standalonePlan: Plan = {
  ...defaultPlan,
  cluster: { ...defaultPlan.cluster, name: 'Quorate' },
  members: [],
  access: { roles: [], users: [] },
};

export const hasCluster = ({ members }: Plan): boolean => members.length > 0;

/** The port for metrics and probes, without TLS, on the host's loopback address: client port + 2, as in kubeadm. */
export const metricsPort = (member: Member): number => member.clientPort + 2;

export const clientUrl = ({ host, clientPort }: Member): string => httpsUrl(host, clientPort);

type MemberHosts = Pick<Member, 'host' | 'peerHost' | 'listen'>;

export const peerHostOf = ({ host, peerHost }: MemberHosts): string => peerHost ?? host;
export const peerUrl = (member: Member): string => httpsUrl(peerHostOf(member), member.peerPort);
export const peerEndpoint = (member: Member) => ({ host: peerHostOf(member), port: member.peerPort });

/** Whether a member's peers reach it at another address than its clients do. */
export const hasPeerNetwork = (member: MemberHosts): boolean =>
  canonicalHost(peerHostOf(member)) !== canonicalHost(member.host);

/** etcd listens on IP addresses only, so a member with a host name listens on all addresses. */
export const listenAddress = ({ host, listen }: Pick<Member, 'host' | 'listen'>): string =>
  listen ?? (isIpAddress(host) || host === 'localhost' ? host : '0.0.0.0');

/**
 * The address at which a member listens for peers. On a peer network that is only `peerHost`, unless `peerHost` is a
 * DNS name.
 */
export function peerListenAddress(member: MemberHosts): string {
  if (!hasPeerNetwork(member)) return listenAddress(member);
  const address = listenAddress({ host: peerHostOf(member) });
  const { listen = '' } = member;
  return isUnspecified(address) && isUnspecified(listen) ? listen : address;
}

/** Every member's certificates have these names, unless the CA forbids them. */
export const loopbackNames: readonly string[] = ['localhost', '127.0.0.1', '::1'];

/**
 * The addresses that the plan puts into a member's certificate. The member may connect to its peers from any of them.
 */
export function certifiedAddresses(member: Member, profile: 'server' | 'peer'): readonly string[] {
  const listen = member.listen === undefined || isUnspecified(member.listen) ? [] : [member.listen];
  const peerHost = profile === 'peer' && hasPeerNetwork(member) ? [peerHostOf(member)] : [];
  // In a peer certificate, a wildcard would let this member impersonate the others.
  const addresses = member.addresses.filter((name) => profile === 'server' || !isWildcardName(name));
  return [member.host, ...peerHost, ...listen, ...addresses];
}

/** Returns the addresses of the running member, `present`, that the planned member's certificates would lack. */
export function uncertifiedAddresses(member: Member, present: Member): readonly string[] {
  const lacking = (profile: 'server' | 'peer', address: string): readonly string[] => {
    const names = [...loopbackNames, member.name, ...certifiedAddresses(member, profile)];
    return names.map(canonicalHost).includes(canonicalHost(address)) ? [] : [address];
  };
  return [...new Set([...lacking('server', present.host), ...lacking('peer', peerHostOf(present))])];
}

export const effectiveSettings = ({ cluster }: Plan, member: Member): Settings => ({
  ...cluster.settings,
  ...member.settings,
});

export const effectiveDirectives = ({ cluster }: Plan, { systemd }: Member): NonNullable<Member['systemd']> => ({
  Unit: { ...cluster.systemd?.Unit, ...systemd?.Unit },
  Service: { ...cluster.systemd?.Service, ...systemd?.Service },
});

/** The version of etcd that hosts with systemd get, unless they have their own. Pods have it in the name of their image. */
export const plannedEtcdVersion = ({ cluster }: Plan): string | undefined =>
  cluster.engine === 'etcd' && cluster.run === 'systemd' && cluster.etcdPath === undefined
    ? cluster.etcdVersion
    : undefined;

/** The path of the etcd that hosts with systemd already have, if the plan names one. */
export const plannedEtcdPath = ({ cluster }: Plan): string | undefined =>
  cluster.engine === 'etcd' && cluster.run === 'systemd' ? cluster.etcdPath : undefined;

/** The etcd binary that members on this machine run, if the plan names one. */
export const localEtcdPath = ({ cluster }: Pick<Plan, 'cluster'>): string | undefined =>
  cluster.engine === 'etcd' && cluster.run === 'local' ? cluster.etcdPath : undefined;

export const quorumSize = (members: number): number => Math.floor(members / 2) + 1;

/** On hosts: the name of a member's unit and default user, and of its folders in /opt, /var/lib and /var/log. */
export const serviceName = ({
  engine,
  instance,
}: {
  readonly engine: EngineName;
  readonly instance?: string | undefined;
}): string => `${engine === 'etcd' ? 'etcd' : 'quorate'}${instance === undefined ? '' : `-${instance}`}`;

/** The users of the plan who have kits from the portal. CI jobs get a new certificate for each run instead. */
export const invitedUsersOf = ({ access, portal }: Plan): readonly User[] =>
  access.users.filter(({ name, key }) => key === 'portal' && !portal?.jobs?.some(({ user }) => user === name));

/** The portal's public URL, without a trailing slash. */
export const portalUrl = ({ url, host, port }: PortalSettings): string =>
  url?.replace(/\/$/, '') ?? httpsUrl(host, port);

const rolesByName = new WeakMap<readonly Role[], ReadonlyMap<string, Role>>();

/** Returns the plan's entries for a user's roles. The role root has none. */
export function rolesOfUser({ access: { roles } }: Plan, user: Pick<User, 'roles'>): readonly Role[] {
  const known = rolesByName.getOrInsertComputed(roles, () => new Map(roles.map((role) => [role.name, role])));
  return [...new Set(user.roles)].flatMap((name) => known.get(name) ?? []);
}
