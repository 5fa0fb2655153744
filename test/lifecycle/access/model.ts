// Who may do what until when, by the manual. Steps change it, and the clients' attempts are judged by it.

/** Each is a kind of access and a prefix, such as `/a/`. Only root and single sign-on give those of `/c/`. */
export const rights = ['read:a', 'write:a', 'read:b', 'write:b', 'read:c', 'write:c'] as const;
export const grantableRights = rights.slice(0, 4);

export const userNames = ['ann', 'bob', 'cy', 'dee'] as const;
export const roleNames = ['red', 'blue', 'trail', 'new'] as const;
/** A user who is managed with etcdctl. */
export const outsider = 'ext';
/** A user of single sign-on. */
export const employee = 'sam';
/** The provider's groups, each named after the right that it gives. */
export const groups = ['read:c', 'write:c'] as const;
export const never = Number.POSITIVE_INFINITY;

/** The hour at which each of a user's roles ends. A right stands for a role of their own that has only that right. */
export type Grants = Map<string, number>;

export interface Plan {
  readonly users: Map<string, Grants>;
  readonly roles: Map<string, Set<string>>;
  /** The roles whose name in the file has a suffix. Steps keep using the name without it. */
  readonly renamed: Set<string>;
}

export type SecretKind = 'certificate' | 'password' | 'invitation';

/** Anything that a user has been given to sign in with. */
export interface Secret {
  readonly user: string;
  readonly kind: SecretKind;
  /** The step that gave it. A token or a renewed certificate has that of the secret that it came from. */
  readonly step: number;
}

export interface Model {
  step: number;
  hour: number;
  isRunning: boolean;
  readonly hasPortal: boolean;
  applied: Plan;
  /** The plan file, with its pending edits. */
  readonly edited: Plan;
  /** Also true if two edits have cancelled each other, because a list may then have another order. */
  hasEdits: boolean;
  /** By user, the roles that etcdctl has granted (true) or revoked (false). */
  readonly byHand: Map<string, Map<string, boolean>>;
  /** Quorate deletes a user again whom it has removed, so etcdctl can't use that name any more. */
  isOutsiderRemoved: boolean;
  /** By `KIND USER`, the last step that has ended such secrets. */
  readonly ended: Map<string, number>;
  /** By user, the latest date of the temporary roles that they have lost last. */
  readonly lostDates: Map<string, number>;
  /** The rights whose role `--like` has given to a second user. A later grant shortens no shared role. */
  readonly copiedRights: Set<string>;
  /** By user, the last step that has issued a further certificate. */
  readonly issued: Map<string, number>;
  /** `KIND USER STEP` of the secrets that were revoked by their serial numbers. */
  readonly revokedAlone: Set<string>;
  /** The employee's group as the portal last saw it. After `blocked`, none counts. */
  group: string | undefined;
  /** The employee's approved requests, each for the role of a group. */
  readonly approved: Grants;
  /** The users whose keys are not in DIR: they were invited, or have sent a signing request. */
  readonly ownKeys: Set<string>;
  /** A rotation of the CA. Finishing it ends these kinds of secrets, if they are from before its first step. */
  rotation: { readonly step: number; readonly ends: readonly SecretKind[] } | undefined;
}

const firstPlan = (): Plan => ({
  users: new Map([
    ['ann', new Map(Object.entries({ red: never, trail: never }))],
    ['bob', new Map(Object.entries({ blue: 1, trail: never }))],
  ]),
  roles: new Map([
    ['red', new Set(['read:a', 'write:a'])],
    ['blue', new Set(['read:b', 'write:b'])],
    ['trail', new Set(['write:b'])],
  ]),
  renamed: new Set(),
});

export const initialModel = (hasPortal: boolean): Model => ({
  step: 0,
  hour: 0,
  isRunning: true,
  hasPortal,
  applied: firstPlan(),
  edited: firstPlan(),
  hasEdits: false,
  byHand: new Map([[outsider, new Map([['blue', true]])]]),
  isOutsiderRemoved: false,
  ended: new Map(),
  lostDates: new Map(),
  copiedRights: new Set(),
  issued: new Map(),
  revokedAlone: new Set(),
  group: undefined,
  approved: new Map(),
  ownKeys: new Set(),
  rotation: undefined,
});

export const rightsOf = ({ roles }: Plan, grant: string): readonly string[] =>
  grant === 'root' ? rights : [...(roles.get(grant) ?? [grant])];

const grantsOfEmployee = ({ group = '', approved }: Model): Grants =>
  groups.some((each) => each === group) ? new Map([...approved, [group, never]]) : new Map();

/** The roles that a user has now. */
export function heldBy(model: Model, user: string): Grants {
  const { applied, byHand, hour } = model;
  const grants = user === employee ? grantsOfEmployee(model) : applied.users.get(user);
  const held = new Map([...(grants ?? [])].filter(([, until]) => until > hour));
  for (const [role, isGranted] of byHand.get(user) ?? [])
    if (isGranted) held.set(role, never);
    else held.delete(role);
  return held;
}

export const isValid = ({ ended, revokedAlone }: Model, { user, kind, step }: Secret): boolean =>
  step >= (ended.get(`${kind} ${user}`) ?? 0) && !revokedAlone.has(`${kind} ${user} ${step}`);

export const allows = (model: Model, secret: Secret, right: string): boolean =>
  isValid(model, secret) &&
  (secret.user === 'root' ||
    [...heldBy(model, secret.user).keys()].some((grant) => rightsOf(model.applied, grant).includes(right)));

/** With new keys, the portal renews no earlier kit. */
export const canRenew = ({ ended, rotation }: Model): boolean =>
  !ended.has(`certificate ${employee}`) && rotation?.ends.includes('password') !== true;

export function endSecrets(
  model: Model,
  user: string,
  kinds: readonly SecretKind[] = ['certificate', 'password', 'invitation'],
): void {
  for (const kind of kinds) model.ended.set(`${kind} ${user}`, model.step);
}

/** A command makes its change in the applied plan and in the file. */
export const bothPlans = ({ applied, edited }: Model): readonly Plan[] => [applied, edited];

/** To a command, a role that a pending edit has renamed is another one. */
export const plansWithRole = ({ applied, edited }: Model, role: string): readonly Plan[] =>
  applied.renamed.has(role) === edited.renamed.has(role) ? [applied, edited] : [applied];

/** A pending edit of the same role outlasts a grant, unless it only adds the role, without a date. */
export function grantRole({ applied, edited, byHand }: Model, user: string, role: string, until: number): void {
  const [recorded, written] = [applied.users.get(user), edited.users.get(user)];
  if ([recorded?.get(role), ...(recorded?.has(role) ? [] : [never])].includes(written?.get(role)))
    written?.set(role, until);
  recorded?.set(role, until);
  byHand.get(user)?.delete(role);
}

export function revokeRole(model: Model, user: string, role: string): void {
  for (const { users } of plansWithRole(model, role)) users.get(user)?.delete(role);
  model.byHand.get(user)?.delete(role);
}

/** A grant without a date moves no date, and gives a temporary user nothing that outlasts their other roles. */
export function impliedDate({ applied, byHand }: Model, user: string, grant: string): number {
  const grants = applied.users.get(user) ?? new Map<string, number>();
  const hasDirectRole = [...(byHand.get(user)?.values() ?? [])].includes(true);
  return grants.get(grant) ?? (grants.size === 0 || hasDirectRole ? never : Math.max(...grants.values()));
}

/** The hour until which a plan gives a user a right, apart from the role root. */
const endOfRight = (plan: Plan, user: string, right: string): number =>
  Math.max(
    0,
    ...[...(plan.users.get(user) ?? [])].map(([grant, end]) =>
      grant !== 'root' && rightsOf(plan, grant).includes(right) ? end : 0,
    ),
  );

function undoPendingRight({ applied, edited }: Model, user: string, role: string, right: string): void {
  const held = applied.users.get(user)?.get(role);
  if (held === undefined) edited.users.get(user)?.delete(role);
  else if (applied.roles.get(role)?.has(right)) edited.users.get(user)?.set(role, held);
  else edited.roles.get(role)?.delete(right);
}

/** Undoes the pending edits that would give back what a command has just taken. */
export function keepWithdrawn(before: Plan, model: Model): void {
  const { applied, edited, hour } = model;
  for (const [user, grants] of edited.users)
    for (const right of grantableRights) {
      const end = Math.max(hour, endOfRight(applied, user, right));
      if (endOfRight(before, user, right) <= end) continue;
      for (const [role, until] of grants)
        if (until > end && edited.roles.get(role)?.has(right)) undoPendingRight(model, user, role, right);
    }
}

export function noteLostDates(before: Plan, { applied, lostDates }: Model): void {
  for (const [user, grants] of before.users) {
    const kept = applied.users.get(user);
    const lost = [...grants].flatMap(([grant, until]) => (until === never || kept?.has(grant) ? [] : until));
    if (kept === undefined) lostDates.delete(user);
    else if (lost.length > 0) lostDates.set(user, Math.max(...lost));
  }
}

export function removeUser(model: Model, user: string): void {
  for (const { users } of bothPlans(model)) users.delete(user);
  model.byHand.delete(user);
  model.ownKeys.delete(user);
  endSecrets(model, user);
}

/** Gives the plan's users the plan's roles again. */
export function undoChangesByHand({ byHand }: Model): void {
  for (const user of userNames) byHand.delete(user);
}

export function applyEdits(model: Model): void {
  const { applied, edited, byHand } = model;
  for (const user of applied.users.keys()) if (!edited.users.has(user)) removeUser(model, user);
  // To the store, a renamed role is another one.
  for (const role of edited.renamed.symmetricDifference(applied.renamed))
    for (const roles of byHand.values()) roles.delete(role);
  model.applied = structuredClone(edited);
  model.hasEdits = false;
}
