// Grants and revokes a user's role: in the plan, or in the history for a role that was requested; and in the store.

import { withTimeout } from '#cluster';
import { currentUsername } from '#pki';
import type { NewAccessEvent } from '../../access/history/events.js';
import { openHistoryFile } from '../../access/history/file.js';
import { activeGrants } from '../../access/history/grants.js';
import { approvedUsers } from '../../access/history/log.js';
import { synchronizeHistory } from '../../access/records/synchronize.js';
import { editPlan } from '../../dir/plan-store.js';
import type { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { withGrants } from '../../plan/edit-text.js';
import { rootUserAndRole, type User, usersOf } from '../../plan/plan.js';
import { parseExpiry } from '../../plan/until.js';
import { quoteValue } from '../../util/format.js';
import { didYouMean } from '../../util/nearest.js';
import type { Workspace } from '../../workspace.js';
import { openWorkspace } from '../../workspace.js';
import { updateGrants } from '../credentials/grants.js';
import { applyPlanFiles } from '../plan-files.js';
import { invalidAnswerError, invalidUserError } from './add.js';
import { changeStoreAsRoot, requireRole } from './roles.js';

export interface RoleChange {
  readonly user: string;
  readonly role: string;
  readonly kind: 'granted' | 'revoked';
  /** The expiry, in the plan's format. */
  readonly until?: string | undefined;
}

const timeoutMs = 30_000;

export const rootUnchangeableError = (): WizardError =>
  invalidAnswerError('root always has all permissions', 'choose another user');

export const followsGroupsError = (user: string): WizardError =>
  invalidAnswerError(
    `the roles of ${user} follow their groups`,
    'change the groups at the provider, or portal.signIn in the plan',
  );

export const unknownUserError = (user: string, known: readonly string[]): WizardError =>
  invalidAnswerError(
    `there is no user ${quoteValue(user)}`,
    didYouMean(user, known) ?? `${command('user list')} shows all users`,
  );

function changedUser(user: User, { role, kind, until }: RoleChange): User {
  const others = Object.entries(user.until ?? {}).filter(([name]) => name !== role);
  return {
    ...user,
    roles: kind === 'granted' ? [...new Set([...user.roles, role])] : user.roles.filter((name) => name !== role),
    until: Object.fromEntries(until === undefined ? others : [...others, [role, until]]),
  };
}

/**
 * Logs a change of a role that the plan does not decide.
 * @throws WizardError `answer-refused` for an unknown user, and for a role that follows a group
 */
async function recordRequested({ plan, dir }: Workspace, change: RoleChange, now: Date): Promise<void> {
  const { user, role, kind } = change;
  const { history } = await synchronizeHistory(plan, dir);
  const open = activeGrants(history).filter((grant) => grant.user === user);
  const present = open.find((grant) => grant.role === role);
  const isPlanned = usersOf(plan).some(({ name }) => name === user);
  if (isPlanned && present?.source !== 'request') return;
  if (!approvedUsers(history).has(user) && present?.source !== 'request') {
    if (open.some(({ source }) => source === 'sign-in')) throw followsGroupsError(user);
    const names = [...usersOf(plan).map(({ name }) => name), ...approvedUsers(history).keys()];
    throw unknownUserError(user, names);
  }
  const until = change.until && new Date(parseExpiry(change.until)).toISOString();
  const isDone = kind === 'granted' ? present?.source === 'request' && present.until === until : present === undefined;
  const event: NewAccessEvent = { kind, user, role, until, by: currentUsername(), source: 'request' };
  if (!isDone) await openHistoryFile(dir).record([event], now);
}

/**
 * Safe to repeat. Needs DIR's lock.
 * @returns the user's roles in the store afterwards
 * @throws WizardError `answer-refused`, `not-running` · ClusterError
 */
export async function changeUserRole(workspace: Workspace, change: RoleChange): Promise<readonly string[]> {
  const { plan: before, dir, signal } = workspace;
  const now = workspace.now();
  const { user: name, role, kind } = change;
  if (name === rootUserAndRole) throw rootUnchangeableError();
  const isKnown = (await openHistoryFile(dir).read()).some((event) => event.user === name && event.role === role);
  // A role that was granted directly in the store need not be in the plan.
  if (role !== rootUserAndRole && (kind === 'granted' || !isKnown)) requireRole(before, role);
  const planned = before.access.users.find((each) => each.name === name);
  const user = planned && changedUser(planned, change);
  const plan = user === undefined ? before : await editPlan(dir, (text) => withGrants(text, user), invalidUserError);
  const edited = openWorkspace(workspace, plan);
  if (user === undefined || kind === 'revoked') await recordRequested(edited, change, now);
  if (user !== undefined) await applyPlanFiles(edited, { users: [name] });
  const filter = { level: kind === 'granted' ? 'add' : 'exact', users: [name], roles: [role] } as const;
  return changeStoreAsRoot(edited, (client) =>
    withTimeout(timeoutMs, signal, async (late) => {
      await updateGrants(client, { plan, dir, now, signal: late }, filter);
      return client.auth.userGet(name, { signal: late });
    }),
  );
}
