// Builds a plan for an existing cluster from what its members report. Pure.

import { X509Certificate } from 'node:crypto';
import type { MemberInfo } from '#cluster';
import { type Certificate, keyTypeOf } from '#pki';
import { toAccessDeclaration } from '../../access/export.ts';
import type { UsersAndRoles } from '../../access/users-and-roles.ts';
import { hostOfUrl, httpsPortOf, isLoopback, isUnspecified } from '../../plan/address.ts';
import { validateKeyRange } from '../../plan/permissions.ts';
import {
  type EngineName,
  hasPeerNetwork,
  loopbackNames,
  type Member,
  type Plan,
  type Role,
  rootUserAndRole,
  type User,
} from '../../plan/plan.ts';
import { hostRule, roleNameRule, userNameRule } from '../../plan/rules.ts';
import { defaultPki, planVersion } from '../../plan/values.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { quoteValue } from '../../util/format.ts';

/** A member as the running cluster reports it. */
export interface RunningMember extends Omit<MemberInfo, 'id' | 'learner'> {
  /** The certificate that the member presents to clients. */
  readonly served: Certificate | undefined;
}

export interface RunningCluster {
  readonly name: string;
  readonly engine: EngineName;
  readonly members: readonly RunningMember[];
  readonly access: UsersAndRoles;
  /** Whether users can sign in only with a password. A client kit without the user's password would then be useless. */
  readonly ignoresCertificateNames?: boolean;
  /** Set if another tool keeps running the members. */
  readonly external?: Pick<Plan['cluster'], 'kubeadm'> | undefined;
}

interface AdoptedPlan {
  readonly plan: Plan;
  /** Roles and users that a plan can't express. They stay in the cluster as they are. */
  readonly leftOut: readonly string[];
  /** Names in the members' certificates that new certificates can't include, such as `*.example.org`. */
  readonly lostNames: readonly string[];
}

/**
 * Converts running members to entries of the plan. It throws `host-unfit` if a member does not serve clients over TLS
 * at a usable address.
 */
export function toPlanMembers(members: readonly RunningMember[]): Member[] {
  const all = members.map(memberOf);
  const hosts = all.flatMap(({ host, peerHost }) => [host, peerHost]);
  // Members may share one certificate that lists all their addresses, so drop the addresses of the other members.
  return all.map((member) => ({
    ...member,
    addresses: member.addresses.filter((each) => each === member.peerHost || !hosts.includes(each)),
  }));
}

/** Builds the plan for a running cluster, and lists what a plan can't express. */
export function buildAdoptionPlan(running: RunningCluster): AdoptedPlan {
  const { name, engine, members, access } = running;
  const found = toPlanMembers(members);
  const allHere = found.length > 1 && found.every(({ host }) => isLoopback(host));
  // Quorate's units allow one member per host.
  const sharesHost = !allHere && new Set(found.map(({ host }) => host)).size < found.length;
  const external = running.external ?? (sharesHost ? {} : undefined);
  const { declared } = toAccessDeclaration(access);
  const roles = declared.roles.filter((role) => isWhole(role, access));
  const known = new Set([rootUserAndRole, ...roles.map((role) => role.name)]);
  // Omit users who have a role that was left out, because `access apply` would revoke it.
  const users = declared.users.filter(
    (user) => userNameRule(user.name) === undefined && user.roles.every((role) => known.has(role)),
  );
  const without = (kind: string, all: readonly { name: string }[], kept: readonly object[]): string[] =>
    all.filter((each) => !kept.includes(each)).map((each) => `${kind} ${quoteValue(each.name)}`);
  return {
    plan: {
      version: planVersion,
      cluster: {
        name,
        engine,
        ...(external ? { run: 'external', ...external } : { run: allHere ? 'local' : 'systemd' }),
      },
      members: found,
      pki: { ...defaultPki, keyType: keyTypeIn(members) ?? defaultPki.keyType },
      access: { roles, users: running.ignoresCertificateNames ? users.map(withoutKit) : users },
    },
    leftOut: [...without('role', declared.roles, roles), ...without('user', declared.users, users)],
    lostNames: [...new Set((external ? [] : members).flatMap(certifiedNames))].filter(
      (each) => hostRule(each) !== undefined,
    ),
  };
}

const withoutKit = (user: User): User => (user.name === rootUserAndRole ? user : { ...user, key: 'existing' });

/** Whether the plan can express all of the role's permissions. */
const isWhole = ({ name, permissions }: Role, { roles }: UsersAndRoles): boolean =>
  roleNameRule(name) === undefined &&
  permissions.length === roles.get(name)?.length &&
  permissions.every((permission) => validateKeyRange(permission) === undefined);

function memberOf({ name, clientUrls, peerUrls, served }: RunningMember): Member {
  const [client, ...more] = clientUrls.map((url) => new URL(url)).filter(isReachable);
  const [peer] = peerUrls.map((url) => new URL(url));
  if (client === undefined || peer === undefined || client.protocol !== 'https:') throw withoutTls(name, clientUrls);
  const host = hostOfUrl(client);
  const peerHost = hostOfUrl(peer);
  // A single member often has the default peer URL, at localhost.
  const isSeparate =
    hasPeerNetwork({ host, peerHost }) && hostRule(peerHost) === undefined && !loopbackNames.includes(peerHost);
  const others = more.map(hostOfUrl);
  const addresses = new Set([...others, ...certifiedNames({ served })].filter((each) => hostRule(each) === undefined));
  for (const each of [host, name, ...loopbackNames]) addresses.delete(each);
  return {
    name,
    host,
    ...(isSeparate && { peerHost }),
    clientPort: httpsPortOf(client),
    peerPort: httpsPortOf(peer),
    addresses: [...addresses],
    // An adopted member must never bootstrap a new cluster: its data may be in a non-default folder.
    joins: true,
  };
}

const certifiedNames = ({ served }: Pick<RunningMember, 'served'>): readonly string[] =>
  served === undefined ? [] : [...served.names.map(({ value }) => value), ...served.otherNames];

const isReachable = (url: URL): boolean => !isUnspecified(hostOfUrl(url));

export const withoutTlsHint =
  'move the data, users and roles to a new cluster: etcdctl snapshot save, quorate init, quorate snapshot restore';

function withoutTls(member: string, urls: readonly string[]): WizardError {
  const what = `clients connect to ${member} without TLS, at ${urls.join(', ')}: a plan can't describe that`;
  return new WizardError('host-unfit', what, { member, hint: withoutTlsHint });
}

/** Keeps the existing key type, because clients may support only that one. */
function keyTypeIn(members: readonly RunningMember[]): Plan['pki']['keyType'] | undefined {
  const [first] = members.flatMap(({ served }) => served ?? []);
  return first === undefined ? undefined : keyTypeOf(new X509Certificate(first.pem).publicKey);
}
