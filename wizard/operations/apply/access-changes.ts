// Words what an apply grants and revokes, for its list of changes. The functions are pure.

import { isDeepStrictEqual } from 'node:util';
import type { RoleComparison, UserComparison } from '../../access/comparison.ts';
import type { AccessFacts } from '../../access/desired/facts.ts';
import { describeEnd } from '../../access/difference.ts';
import { formatPermissions } from '../../access/format-keys.ts';
import { type PasswordDifference, toPasswordChanges } from '../../access/passwords.ts';
import { formatRole, previewAccess } from '../../access/preview.ts';
import type { ApplyStep } from '../../artifacts/apply.ts';
import { noPermissions } from '../../members/client/permissions.ts';
import type { Plan, PortalSettings } from '../../plan/plan.ts';
import { formatNames, quoteIfNeeded } from '../../util/format.ts';
import { automaticChange, type Change } from '../edits/change.ts';

/**
 * A role that both gains and loses permissions is described as "new instead of old". The exact difference of two
 * prefixes would be a set of ranges that is hard to read.
 */
export function effectsOnRole({
  before = noPermissions,
  after = noPermissions,
  gained,
  lost,
}: RoleComparison): string[] {
  const effects = [
    ...formatPermissions(gained).map((line) => `gains ${line}`),
    ...formatPermissions(lost).map((line) => `loses ${line}`),
  ];
  const [had, has] = [formatPermissions(before), formatPermissions(after)];
  const gone = had.filter((line) => !has.includes(line));
  const added = has.filter((line) => !had.includes(line));
  const isReplaced = effects.length > 0 && gone.length > 0 && added.length > 0;
  return isReplaced ? [`${added.join(', ')} instead of ${gone.join(', ')}`] : effects;
}

const passwordEffects = { set: 'gains password of the client kit', removed: 'loses password' } as const;

export const effectsOnUser = ({ gained, lost, redated, password }: UserComparison): string[] => [
  ...gained.map((held) => `gains ${formatRole(held)}${describeEnd({ ...held, change: 'gains' })}`),
  ...lost.map((held) => `loses ${formatRole(held)}`),
  ...redated.map((held) => `keeps ${formatRole(held)}${describeEnd({ ...held, change: 'keeps' })}`),
  ...(password === undefined ? [] : [passwordEffects[password]]),
];

function toChanges(
  kind: 'role' | 'user',
  { name, before }: RoleComparison | UserComparison,
  effects: readonly string[],
): Change[] {
  const subject = `${kind} ${quoteIfNeeded(name)}`;
  const effect = effects.join(', ');
  if (before === undefined) return [automaticChange(kind, 'add', subject, effect || 'missing in the cluster')];
  return effect === '' ? [] : [automaticChange(kind, 'change', subject, effect)];
}

export const userRemoval = (name: string): Change => ({
  ...automaticChange('user', 'remove', `user ${quoteIfNeeded(name)}`, 'is deleted'),
  warning: `all certificates of ${quoteIfNeeded(name)} are revoked, which locks out their kit and can't be undone`,
});

interface ObservedAccess {
  readonly facts: AccessFacts;
  readonly passwords: readonly PasswordDifference[];
}

/**
 * Lists the users and roles that an apply adds or changes, and the roles that it deletes. That includes the single sign-on users to whose groups the
 * plan gives other roles.
 * @param steps - The pending steps for DIR's files, which show who gets a new password.
 */
export function listPlannedAccess(
  { portal }: Pick<Plan, 'portal'>,
  { facts, passwords }: ObservedAccess,
  steps: readonly ApplyStep[],
): readonly Change[] {
  const newPasswords = steps.flatMap(({ action, artifact }) =>
    artifact.kind === 'password' && action === 'create' && facts.store.users.has(artifact.user)
      ? [[artifact.user, 'set'] as const]
      : [],
  );
  const { roles, users } = previewAccess(
    { ...facts, groupRoles: portal && (portal.signIn ?? { roles: {} }) },
    { passwords: new Map([...toPasswordChanges(passwords), ...newPasswords]) },
  );
  return [
    ...roles.flatMap((role) =>
      role.after === undefined
        ? automaticChange('role', 'remove', `role ${quoteIfNeeded(role.name)}`, 'is deleted')
        : toChanges('role', role, effectsOnRole(role)),
    ),
    ...users.flatMap((user) => toChanges('user', user, effectsOnUser(user))),
  ];
}

type Admission = Pick<PortalSettings, 'jobs' | 'signIn'>;

/**
 * Lists the edits after which the portal may issue certificates to other CI jobs or accounts. The store shows nothing
 * of these until they are used.
 * @param applied - The settings in the portal's files.
 */
export function listAdmissionChanges(applied: Admission, { jobs = [], signIn }: Admission): readonly Change[] {
  const change = (field: keyof Admission, effect: string): Change[] => [
    automaticChange('portal', 'change', `portal.${field}`, effect),
  ];
  const newJobs = jobs.filter((job) => !applied.jobs?.some((each) => isDeepStrictEqual(each, job)));
  const users = formatNames([...new Set(newJobs.map(({ user }) => user))]);
  const before = new Map(Object.entries(applied.signIn ?? {}));
  const after = new Map(Object.entries(signIn ?? {}));
  const fields = [...new Set([...after.keys(), ...before.keys()])];
  const edited = fields.filter((field) => !isDeepStrictEqual(before.get(field), after.get(field)));
  const ofSignIn =
    applied.signIn === undefined ? `accounts at ${signIn?.issuer} can sign in` : `changes ${edited.join(', ')}`;
  return [
    ...(newJobs.length === 0 ? [] : change('jobs', `new or edited entries get certificates of ${users}`)),
    ...(signIn === undefined || edited.length === 0 ? [] : change('signIn', ofSignIn)),
  ];
}
