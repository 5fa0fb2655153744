import { isDeepStrictEqual } from 'node:util';
import { ClusterError, connectionFailuresOf, withTimeout } from '#cluster';
import type { LedgerEntry } from '#pki';
import { requireCa } from '../../artifacts/missing-ca.js';
import { requireIssuable } from '../../certificates/plan-edits.js';
import { withRootClient } from '../../client/client.js';
import { requireRevocationRecords } from '../../dir/compromised-keys.js';
import { withLock } from '../../dir/lock.js';
import { editPlan, type PlanEdit, previewPlanEdit } from '../../dir/plan-store.js';
import type { Session } from '../../dir/session.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { isGatewayUser } from '../../plan/applications.js';
import { withGrants, withoutUser, withUser, withUserFields } from '../../plan/edit-text.js';
import { invitedUsersOf, type Plan, type Role, rootUserAndRole, type User, usersOf } from '../../plan/plan.js';
import { userNameRule } from '../../plan/rules.js';
import { activeRoles } from '../../plan/until.js';
import { checkGatewayUsers, checkNamelessCertificate } from '../../probes/gateway-user.js';
import { type Probe, probeMembers } from '../../probes/members.js';
import { refuseReadmission } from '../../probes/readmission.js';
import { confirmRevocations, expectRejection } from '../../probes/revocations.js';
import { userRolesProbe } from '../../probes/users.js';
import { unverified, type Verification } from '../../probes/verification.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import type { Workspace } from '../../workspace.js';
import { openWorkspace } from '../../workspace.js';
import { certificatesOutsideKit, hasRevokedKit, revokedCertificatesOf } from '../credentials/certificates.js';
import { addUserAccess, updateGrants } from '../credentials/grants.js';
import { printRevokedUsers } from '../credentials/reconcile-report.js';
import { revokeFormerHolders } from '../credentials/revoke.js';
import { deliverRevocations } from '../deliver-certificates.js';
import { applyPlanFiles } from '../plan-files.js';
import { requireUsableApplications } from './application-checks.js';
import { applicationProbe } from './application-probe.js';
import { withProposedRole } from './own-role.js';
import { loginFieldsFor } from './password-login.js';

type NonEmpty<T> = readonly [T, ...T[]];

/** A user who is in the plan and has a certificate. */
export interface AddedUser {
  readonly user: User;
  readonly plan: Plan;
  readonly store: UserSyncResult;
  /** Valid certificates of the user that are not in the client kit. */
  readonly others: readonly LedgerEntry[];
}

/**
 * Adds users to the plan, creates their client kits, and adds them to the store if the cluster runs. Safe to repeat.
 * @throws WizardError `answer-refused` if the plan has one of them with other roles, `busy`, `plan-refused` · PkiError · ClusterError
 */
export async function addUsers(
  session: Session,
  wanted: NonEmpty<User>,
  newRole?: Role,
  passwords?: ReadonlyMap<string, string>,
): Promise<NonEmpty<AddedUser>> {
  const { dir, signal } = session;
  // The whole edit counts as made at one time.
  const now = session.now();
  for (const { name } of wanted) {
    const finding = userNameRule(name);
    if (finding !== undefined) throw invalidAnswerError(finding.what, finding.hint ?? 'choose another name');
    if (name === rootUserAndRole) throw invalidAnswerError('the user root always exists', 'choose another name');
  }
  return withLock(dir, { signal }, async () => {
    const before = await previewPlanEdit(dir, (text) => text);
    const names = wanted.map(({ name }) => name);
    for (const name of names) refuseInvitedUser(before, name);
    const login = await loginFieldsFor(openWorkspace(session, before), names);
    const users = wanted.map((user) => ({ ...user, ...login }));
    const edit: PlanEdit = (text, plan) => addUsersEdit(users)(withProposedRole(text, plan, newRole), plan);
    await checkGatewayUsers({ ...session, plan: before }, names);
    if (users.some(isGatewayUser)) await checkNamelessCertificate({ ...session, plan: before });
    requireUsableApplications(await previewPlanEdit(dir, edit, invalidUserError), names);
    const planned = new Set(usersOf(before).map(({ name }) => name));
    await revokeAccessOfReusedNames(session, edit, users, 'portal', now);
    for (const { name } of users) if (planned.has(name)) await refuseRevokedKit(dir, name);
    const workspace = openWorkspace(session, await editPlan(dir, edit, invalidUserError));
    await applyPlanFiles(workspace, { users: names, ...(passwords && { passwords }) });
    const added: [AddedUser, ...AddedUser[]] = [await addUserToStore(workspace, { ...wanted[0], ...login }, now)];
    for (const user of users.slice(1)) added.push(await addUserToStore(workspace, user, now));
    if (added.some(({ store }) => store.reached)) await recordUserGrants(workspace, users, now);
    return added;
  });
}

/** @throws WizardError `answer-refused` */
function refuseInvitedUser(plan: Plan, name: string): void {
  if (!invitedUsersOf(plan).some((user) => user.name === name)) return;
  throw invalidAnswerError(
    `${name} was invited, and gets client kits from the portal; nothing was changed`,
    `for another person, choose another name. For another device: ${command('invite', name)}; for another role: ${command('user grant', name, 'ROLE')}`,
  );
}

/** Tries the kits of new users at every member. A key that is not in DIR can't be tried. */
export async function verifyAddedUsers(session: Session, added: NonEmpty<AddedUser>): Promise<readonly Verification[]> {
  const target = { ...session, plan: added[0].plan };
  const probes: Probe[] = [];
  const untried: Verification[] = [];
  for (const { user, store } of added) {
    const statement = { claim: 'kit-works', subject: user.name } as const;
    if (!store.reached) untried.push({ ...statement, ...unverified('the cluster does not respond') });
    else if (user.key === undefined) probes.push(applicationProbe(session.dir, user));
    else {
      untried.push({ ...statement, ...unverified('only the user has its key') });
      probes.push(userRolesProbe(user.name, 'granted', activeRoles(user, session.now())));
    }
  }
  return [...(await probeMembers(target, probes)), ...untried];
}

/** Records in the history which roles these users have now. @throws ClusterError */
export async function recordUserGrants(
  { plan, dir, signal }: Workspace,
  users: readonly Pick<User, 'name'>[],
  now: Date,
): Promise<void> {
  const filter = { level: 'decisions', users: users.map(({ name }) => name) } as const;
  await withRootClient(plan, dir, (client) =>
    withTimeout(2 * timeoutMs, signal, (late) => updateGrants(client, { plan, dir, now, signal: late }, filter)),
  );
}

/**
 * Call before `edit` adds users to the plan. Ensures that former users with the same names do not gain their access.
 */
export async function revokeAccessOfReusedNames(
  session: Session,
  edit: PlanEdit,
  users: readonly Pick<User, 'name'>[],
  issuedBy: 'portal' | 'any',
  now: Date,
): Promise<void> {
  const { dir } = session;
  let before: Plan | undefined;
  const noting: PlanEdit = (text, plan) => {
    before = plan;
    return edit(text, plan);
  };
  await requireIssuable(dir, await previewPlanEdit(dir, noting, invalidUserError), now);
  if (before === undefined) return;
  await requireCa(before, dir);
  await requireRevocationRecords(dir);
  const workspace = openWorkspace(session, before);
  const names = users.map(({ name }) => name);
  for (const revoked of await revokeFormerHolders(workspace, names, issuedBy, now))
    await printRevokedUsers(workspace, revoked, 'earlier users with the same name');
  const known = new Set(usersOf(before).map(({ name }) => name));
  const added = names.filter((name) => !known.has(name));
  await requireUnusedNames(workspace, added, now);
}

/** Tries whether the revoked certificates with these names are rejected. @throws WizardError `answer-refused` */
async function requireUnusedNames(workspace: Workspace, names: readonly string[], now: Date): Promise<void> {
  const { plan, dir } = workspace;
  const revoked = names.length === 0 ? [] : await revokedCertificatesOf(plan, dir, names, now);
  if (revoked.length > 0) {
    await expectRejection(workspace, plan, revoked);
    await deliverRevocations(workspace);
    await confirmRevocations(workspace, ({ subject }) => names.includes(subject));
  }
  await refuseReadmission(workspace, names);
}

/** @throws WizardError `answer-refused` */
async function refuseRevokedKit(dir: string, name: string): Promise<void> {
  if (!(await hasRevokedKit(dir, name))) return;
  const what = `${name} is a user already, whose certificate is revoked; nothing was changed`;
  throw new WizardError('answer-refused', what, {
    hint: [{ text: 'to issue a new one', command: ['cert', 'renew', name, '--new-key'] }],
  });
}

export const addUsersEdit =
  (users: readonly User[]): PlanEdit =>
  (before, plan) =>
    users.reduce((text, user) => addUserToPlanText(text, plan, user), before);

/** Adds a user who is in the plan and in DIR. */
export async function addUserToStore(workspace: Workspace, user: User, now: Date): Promise<AddedUser> {
  const { plan, dir } = workspace;
  const store = await syncUserToStore(workspace, user);
  return {
    user,
    plan,
    store,
    others: await certificatesOutsideKit({ name: user.name, plan }, dir, now, workspace.signal),
  };
}

/** @throws WizardError `answer-refused` */
export function requireUser(plan: Plan, name: string): User {
  const user = usersOf(plan).find((each) => each.name === name);
  if (user !== undefined) return user;
  const names = usersOf(plan).map((each) => each.name);
  throw invalidAnswerError(`the plan has no user ${JSON.stringify(name)}`, `users: ${names.join(', ')}`);
}

export const invalidAnswerError = (what: string, hint: string): WizardError =>
  new WizardError('answer-refused', what, { hint });

const haveSameRoles = (one: User, other: User): boolean =>
  isDeepStrictEqual(one.roles.toSorted(), other.roles.toSorted());

/** Adds a user to the text of a plan; returns it unchanged if the user exists with the same roles. @throws WizardError `answer-refused` */
export function addUserToPlanText(text: string, plan: Plan, user: User): string {
  const known = plan.access.users.find(({ name }) => name === user.name);
  const isExistingClient = known?.key === 'existing' && haveSameRoles(known, user);
  if (known !== undefined && !isExistingClient) return updateKnownUser(text, known, user);
  // This also gives an existing client a kit.
  const { until = known?.until ?? {}, ...fields } = user;
  const entry = Object.keys(until).length === 0 ? fields : { ...fields, until };
  return withUser(isExistingClient ? withoutUser(text, user.name) : text, entry);
}

/** A repeated command may change end dates, and complete the kit for an application. */
function updateKnownUser(text: string, known: User, user: User): string {
  const { name, application, until } = user;
  const exists = `the plan already has the user ${name}`;
  if (user.password && !known.password && !isGatewayUser(user))
    throw invalidAnswerError(`${exists}, without a password`, `to set one: ${command('user passwd', name)}`);
  if (user.longLived && !known.longLived)
    throw invalidAnswerError(exists, `add "longLived: true" to the entry in the plan, then run ${command('apply')}`);
  if (!haveSameRoles(known, user))
    throw invalidAnswerError(
      `${exists}, with the roles ${known.roles.join(', ') || 'none'}`,
      `${command('user grant')} and ${command('user revoke')} change them`,
    );
  const dated = until === undefined ? text : withGrants(text, { ...known, until });
  if (application === undefined || application === known.application) return dated;
  if (known.application !== undefined)
    throw invalidAnswerError(`${exists}, for ${known.application}`, 'choose another name');
  return withUserFields(dated, name, { application, ...(user.password && { password: true }) });
}

/** Explains why a user can't be added, from the plan's validation errors. */
export function invalidUserError(error: unknown): unknown {
  if (!(error instanceof WizardError) || error.code !== 'plan-refused') return error;
  const errors = error.findings.filter(({ severity }) => severity === 'error');
  const hints = new Set(errors.flatMap(({ hint }) => (hint === undefined ? [] : [hint])));
  return invalidAnswerError(errors.map(({ what }) => what).join('; '), [...hints].join('; ') || 'nothing was changed');
}

const timeoutMs = 15_000;

export const isUnreachable = (error: unknown): error is ClusterError =>
  error instanceof ClusterError &&
  ['connection-failed', 'timeout', 'no-leader', 'cancelled'].includes(error.code) &&
  !connectionFailuresOf(error).includes('client-rejected');

export type UserSyncResult =
  | { readonly reached: true; readonly done: readonly string[]; readonly authIsOn: boolean }
  | { readonly reached: false; readonly reason: string };

/** The next step for a user who is not in the store yet. */
export const notInStoreHint = (name: string, plan: Plan, reason: string): string =>
  `${name} is not in the store yet: ${runtimeFor(plan).texts.addToStore(reason)}`;

/** The warning for a user whose roles have no effect. */
export const authDisabledWarning = (name: string): string =>
  `auth is disabled, so ${name} has all permissions and can read, change and delete every key, whatever the roles say; to enable auth: ${command('bootstrap')}`;

/** Creates the user with their roles in the store, if the cluster runs. @throws ClusterError if a running cluster rejects it */
export async function syncUserToStore({ plan, dir, signal }: Workspace, user: User): Promise<UserSyncResult> {
  try {
    return await withRootClient(plan, dir, (client) =>
      withTimeout(timeoutMs, signal, async (late) => {
        const done = await addUserAccess(client, { plan, dir, now: new Date(), signal: late }, user.name);
        const { enabled } = await client.auth.status({ signal: late });
        return { reached: true, done, authIsOn: enabled };
      }),
    );
  } catch (error) {
    if (signal.aborted || !isUnreachable(error)) throw error;
    return { reached: false, reason: error.message };
  }
}
