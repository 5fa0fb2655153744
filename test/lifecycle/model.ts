// What should be true after a sequence of steps. The generator uses it to choose steps, and the checks as their oracle.

export type Engine = 'included' | 'etcd';

/** `editor` is the role whose permission steps change. */
export const roles = ['writer', 'reader', 'editor', 'root'] as const;
export type Role = (typeof roles)[number];

export const userNames = ['ann', 'bob', 'cy'] as const;
export const memberNames = ['m1', 'm2', 'm3', 'm4'] as const;
export const hostCount = memberNames.length;

/** A user of the plan whom no step removes, and who connects while commands run. */
export const bystander = 'service';

export interface User {
  readonly role: Role;
  readonly invited: boolean;
  /** Got access by a request, and so may not be in the plan. */
  readonly requested?: boolean;
  /** Still a user of the store, but without a valid certificate. */
  readonly revoked: boolean;
}

/** How a sequence begins. A snapshot is saved and DIR is copied once the cluster is set up. */
export interface Setup {
  readonly engine: Engine;
  readonly members: number;
  /** Whether there is a portal from the start, by which bob has joined. */
  readonly portal: boolean;
  /** Whether the previous release sets up the cluster, and runs the steps before `install`. */
  readonly released: boolean;
}

export interface Model {
  readonly users: Readonly<Record<string, User>>;
  readonly editorAccess: 'read' | 'readwrite';
  /** The number of each member's host. */
  readonly members: Readonly<Record<string, number>>;
  readonly rotation: 'none' | 'begun' | 'begun-with-new-keys';
  /** The copy of DIR is `old` once users, certificates or members have changed. */
  readonly copy: 'current' | 'old';
  /** `installed`: the administrator has the current build, and members may still run the previous release. */
  readonly version: 'released' | 'installed' | 'current';
  /** Whether a step has stopped a host or lost a disk. A later step may have had to repair that. */
  readonly hadOutage: boolean;
}

export const initialModel = ({ members, portal, released }: Setup): Model => ({
  users: {
    ann: { role: 'editor', invited: false, revoked: false },
    ...(portal ? { bob: { role: 'root', invited: true, revoked: false } } : {}),
    [bystander]: { role: 'writer', invited: false, revoked: false },
  },
  editorAccess: 'readwrite',
  members: Object.fromEntries(memberNames.slice(0, members).map((name, host) => [name, host])),
  rotation: 'none',
  copy: 'current',
  version: released ? 'released' : 'current',
  hadOutage: false,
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

export const mayWrite = (model: Model, role: Role): boolean =>
  role === 'editor' ? model.editorAccess === 'readwrite' : role !== 'reader';

export const hostsWithoutMember = (model: Model): number[] =>
  memberNames.map((_, host) => host).filter((host) => !Object.values(model.members).includes(host));

/** The host that the next new or moved member gets. */
export const spareHost = (model: Model): number | undefined => hostsWithoutMember(model)[0];
