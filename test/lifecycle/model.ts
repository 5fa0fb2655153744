// What should be true after a sequence of steps. The generator uses it to choose steps, and the checks as their oracle.

export type Engine = 'included' | 'etcd';

/** `editor` is the role whose permission steps change. */
export const roles = ['writer', 'reader', 'editor', 'root'] as const;
export type Role = (typeof roles)[number];

/** The roles that the portal gives out. Unlike `editor`, they are never removed. */
export const portalRoles = roles.filter((role) => role !== 'editor');

export const userNames = ['ann', 'bob', 'cy'] as const;
export const memberNames = ['m1', 'm2', 'm3', 'm4', 'm5', 'm6'] as const;

/** A user of the plan whom no step removes, and who connects while commands run. */
export const bystander = 'service';

export interface User {
  readonly role: Role;
  readonly invited: boolean;
  /** Absent for users of the plan. */
  readonly owner?: 'request' | 'sso';
  /** Still a user of the store, but without a valid certificate. */
  readonly revoked: boolean;
}

/** How a sequence begins. A snapshot is saved and DIR is copied once the cluster is set up. */
export interface Setup {
  readonly engine: Engine;
  readonly members: number;
  /** Including spare ones. By default one more than there are members, and at least four. */
  readonly hosts?: number;
  /** Whether there is a portal from the start, by which bob has joined. */
  readonly portal: boolean;
  /** Whether the portal also has single sign-on. */
  readonly sso: boolean;
  /** Whether the previous release sets up the cluster, and runs the steps before `install`. */
  readonly released: boolean;
}

export interface Model {
  readonly users: Readonly<Record<string, User>>;
  /** Users whose SSO account was deleted. The store may keep them, without roles. */
  readonly leavers: readonly string[];
  readonly hasSso: boolean;
  readonly editorAccess: 'read' | 'readwrite' | 'removed';
  /** How many hosts there are, including spare ones. */
  readonly hosts: number;
  /** The number of each member's host. */
  readonly members: Readonly<Record<string, number>>;
  readonly rotation: 'none' | 'begun' | 'begun-with-new-keys';
  /** Whether the CA is still the one from the setup, which is some days old. */
  readonly hasFirstCa: boolean;
  /** The copy of DIR is `old` once users, certificates or members have changed. */
  readonly copy: 'current' | 'old';
  /** `installed`: the administrator has the current build, and members may still run the previous release. */
  readonly version: 'released' | 'installed' | 'current';
  /** Whether a step has broken a member. A later step may have had to repair that. */
  readonly hadOutage: boolean;
  /** Whether the members run the etcd in PATH, and not yet its next minor version. */
  readonly hasFirstEtcd: boolean;
}

export const initialModel = ({ engine, members, hosts, portal, sso, released }: Setup): Model => ({
  users: {
    ann: { role: 'editor', invited: false, revoked: false },
    ...(portal ? { bob: { role: 'root', invited: true, revoked: false } } : {}),
    [bystander]: { role: 'writer', invited: false, revoked: false },
  },
  leavers: [],
  hasSso: sso,
  editorAccess: 'readwrite',
  hosts: hosts ?? Math.max(4, members + 1),
  members: Object.fromEntries(memberNames.slice(0, members).map((name, host) => [name, host])),
  rotation: 'none',
  hasFirstCa: !released,
  copy: 'current',
  version: released ? 'released' : 'current',
  hadOutage: false,
  hasFirstEtcd: engine === 'etcd',
});

export const without = <Value>(record: Readonly<Record<string, Value>>, key: string): Record<string, Value> =>
  Object.fromEntries(Object.entries(record).filter(([name]) => name !== key));

/** The users that steps may change. */
export const usersWhere = (model: Model, matches: (user: User) => boolean = () => true): string[] =>
  Object.entries(model.users).flatMap(([name, user]) => (name !== bystander && matches(user) ? [name] : []));

export function withUser(model: Model, name: string, change: Partial<User>): Model {
  const user: User = { role: 'reader', invited: false, revoked: false, ...model.users[name], ...change };
  return { ...model, users: { ...model.users, [name]: user }, copy: 'old' };
}

export const rolesOf = (model: Model): readonly Role[] => (model.editorAccess === 'removed' ? portalRoles : roles);

/** The previous release lacks many commands. */
export const hasCommands = (model: Model): boolean => model.version !== 'released';

export const mayWrite = (model: Model, role: Role): boolean =>
  role === 'editor' ? model.editorAccess === 'readwrite' : role !== 'reader';

export const hostsWithoutMember = (model: Model): number[] =>
  [...Array(model.hosts).keys()].filter((host) => !Object.values(model.members).includes(host));

/** The host that the next new or moved member gets. */
export const spareHost = (model: Model): number | undefined => hostsWithoutMember(model)[0];
