// Makes the restarts that the members of etcd owe, because nothing else closes their connections and watches.

import { connectedNames } from '../../dir/owed-restarts.ts';
import { findRevokedUsersAndMembers } from '../../dir/revoked-holders.ts';
import { isReachable, slowMemberTimeoutMs, surveyMembers } from '../../members/client/survey.ts';
import { stoppedMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command, renderHint } from '../../util/errors/hints.ts';
import { isBeforeWork } from '../../util/errors/work.ts';
import { formatNames } from '../../util/format.ts';
import { summarizeVerifications } from '../probes/verification.ts';
import { readOwedRestarts } from './in-dir.ts';
import { describeOpenConnections, formatHolders, openConnectionWarnings, restartSteps } from './messages.ts';
import { type OpenConnections, type OwedRestarts, observeOwedRestarts } from './open-connections.ts';

/** Why Quorate can't restart the members. Undefined if it can. */
export async function findRestartObstacle(workspace: Workspace): Promise<string | undefined> {
  const { dirState, runtime } = workspace;
  if (!['local', 'ssh'].includes(await runtime.driver.manager(dirState))) return 'Quorate does not control the members';
  const stopped = await stoppedMembers(workspace);
  return stopped.length === 0 ? undefined : `a restart without ${formatNames(stopped)} could lose the quorum`;
}

const describe = (open: readonly OpenConnections[]): string => [...describeOpenConnections(open).values()].join('; ');

/**
 * Records the members' processes, so that a restart counts even if the user makes it. It counts for a revoked
 * certificate only if the member was seen to reject it before.
 * @returns A function to call with the members that Quorate has then restarted.
 */
export async function prepareRestart(workspace: Workspace): Promise<(members: readonly string[]) => Promise<void>> {
  const { ids, admissions } = await observeOwedRestarts(workspace, { saves: true });
  for (const { text, hint } of summarizeVerifications(admissions).filter((each) => each.outcome === 'refuted'))
    workspace.report.warnOnce(`${text}, and a restart alone does not end that; ${renderHint(hint)}`);
  return async (members) => {
    if (ids.length > 0) await observeOwedRestarts(workspace, { saves: true, restarted: { members, ids } });
  };
}

async function findReasonNotToRestart(workspace: Workspace, owed: OwedRestarts): Promise<string | undefined> {
  const obstacle = await findRestartObstacle(workspace);
  if (obstacle !== undefined) return obstacle;
  const owing = owed.open.flatMap(({ members }) => members);
  const planned = workspace.plan.members.filter(({ name }) => owing.includes(name));
  const responses = await surveyMembers(workspace, planned, { timeoutMs: slowMemberTimeoutMs });
  const silent = responses.flatMap((response) => (isReachable(response) ? [] : response.member.name));
  // Restarting a member that this machine can't reach would leave no way to see that it came back.
  if (silent.length > 0 && silent.length === planned.length)
    return `${formatNames(silent)} ${silent.length === 1 ? 'does' : 'do'} not respond`;
  // A certificate that a member still accepts would connect again.
  if (owed.open.some(({ accepting }) => accepting.length > 0)) return 'a restart alone would not help';
  const { members } = await findRevokedUsersAndMembers(workspace);
  if (members.length > 0)
    return `a restart needs new certificates first: ${command('cert renew --new-key', ...members)}`;
  const how = workspace.plan.members.length < 3 ? 'which interrupts all clients briefly' : 'one at a time';
  const question = `etcd keeps serving the open connections of ${formatHolders(owed.open)}. Restart the members to close them, ${how}?`;
  return (await workspace.confirm(question)) ? undefined : 'the restart was not confirmed';
}

/**
 * Restarts the members that owe it for `owed.open`, after a question.
 * @returns Why connections may still be open. Undefined if they are closed.
 */
async function restartIfConfirmed(workspace: Workspace, owed: OwedRestarts): Promise<string | undefined> {
  const reason = await findReasonNotToRestart(workspace, owed);
  if (reason !== undefined) return reason;
  const { open, ids } = owed;
  const owing = new Set(open.flatMap(({ members }) => members));
  const planned = workspace.plan.members.filter(({ name }) => owing.has(name));
  const { restartSomeMembers } = await import('../../members/rollout/deliver.ts');
  const members = planned.length === 0 ? [] : await restartSomeMembers(workspace, planned);
  const users = open.map(({ user }) => user);
  const gaining = open.flatMap(({ kind, user }) => (kind === 'connections' ? user : []));
  const after = await observeOwedRestarts(workspace, { saves: true, gaining, restarted: { members, ids } });
  if (after.open.some(({ user }) => users.includes(user)))
    return planned.length < owing.size ? 'the plan lacks a member' : 'not every member could be restarted';
  workspace.report.done(`restarted the members, which closed the connections of ${formatHolders(open)}`);
  return undefined;
}

/**
 * Closes what users have kept open after their access ended, also in an earlier command. Call it once the members have
 * the revocation list.
 * @param restart - False if the user accepts that connections stay open. Undefined if the command has no such option.
 * @throws {@link WizardError} `connections-open` if some may still be open.
 */
export async function closeOpenConnections(workspace: Workspace, restart: boolean | undefined): Promise<void> {
  const owed = await observeOwedRestarts(workspace, { saves: true });
  const { open } = owed;
  if (restart === false) for (const warning of openConnectionWarnings(open)) workspace.report.warnOnce(warning);
  if (restart === false || open.length === 0) return;
  const failure = await restartIfConfirmed(workspace, owed);
  if (failure !== undefined)
    throw new WizardError('connections-open', `${describe(open)}, and ${failure}`, {
      hint: [...restartSteps(open), ...(restart ? [{ text: 'to accept that they stay open, add --no-restart' }] : [])],
    });
}

/**
 * Call it before these users get a role. A connection of a revoked certificate with such a name would get it too.
 * @throws {@link WizardError} if such a connection may still be open: `answer-refused`, or `connections-open` if the
 *   command has already changed something.
 */
export async function closeBeforeGrant(workspace: Workspace, users: readonly string[]): Promise<void> {
  if (users.length === 0) return;
  const connected = connectedNames(await readOwedRestarts(workspace));
  const gaining = users.filter((user) => connected.has(user));
  if (gaining.length === 0) return;
  const owed = await observeOwedRestarts(workspace, { gaining });
  const open = owed.open.filter(({ kind, user }) => kind === 'connections' && gaining.includes(user));
  const failure = open.length === 0 ? undefined : await restartIfConfirmed(workspace, { ...owed, open });
  if (failure !== undefined)
    throw new WizardError(
      isBeforeWork() ? 'answer-refused' : 'connections-open',
      `${describe(open)}. They would get the new access too, and ${failure}`,
      {
        hint: [...restartSteps(open), { text: 'then run the same command again' }],
      },
    );
}
