// Restarts the members of etcd after access has ended, because nothing else closes their connections and watches.

import { locateUnplannedMembers } from '../../members/client/unplanned-members.js';
import type { Workspace } from '../../members/workspace.js';
import { WizardError } from '../../util/errors/errors.js';
import { command } from '../../util/errors/hints.js';
import { formatNames } from '../../util/format.js';
import { automaticChange, type Change, manualChange } from '../edits/change.js';
import {
  confirmRejectionsBeforeRestart,
  describeOpenConnections,
  formatHolders,
  type OpenConnections,
  observeOpenConnections,
  openConnectionWarnings,
  restartSteps,
} from './connections.js';

/** Why Quorate can't restart the members. Undefined if it can. */
export async function findRestartObstacle({ dir, runtime: { driver } }: Workspace): Promise<string | undefined> {
  if (!['local', 'ssh'].includes(await driver.manager(dir))) return 'Quorate does not control the members';
  const stopped = await driver.stoppedMembers(dir);
  return stopped.length === 0 ? undefined : `a restart without ${formatNames(stopped)} could lose the quorum`;
}

const describe = (open: readonly OpenConnections[]): string => [...describeOpenConnections(open).values()].join('; ');

/** Lists the restart that earlier revocations still need. */
export async function listOpenConnections(workspace: Workspace): Promise<readonly Change[]> {
  const open = await observeOpenConnections(workspace, { isDeliberate: true });
  if (open.length === 0) return [];
  const subject = `connections of ${formatHolders(open)}`;
  return (await findRestartObstacle(workspace)) === undefined
    ? [automaticChange('auth', 'remove', subject, 'may be open since a revocation; restarts the members')]
    : [manualChange('auth', subject, 'may be open since a revocation', command('restart'))];
}

/** @returns Why connections may still be open. Undefined if every member has restarted. */
async function restartIfConfirmed(workspace: Workspace, open: readonly OpenConnections[]): Promise<string | undefined> {
  const { plan, confirm } = workspace;
  const obstacle = await findRestartObstacle(workspace);
  if (obstacle !== undefined) return obstacle;
  // A certificate that a member still accepts would connect again.
  if (open.some(({ accepting }) => accepting.length > 0)) return 'a restart alone would not help';
  const { members } = await (await import('../deploy/recover.js')).findRevokedUsersAndMembers(workspace);
  if (members.length > 0)
    return `a restart needs new certificates first: ${command('cert renew --new-key', ...members)}`;
  const how = plan.members.length < 3 ? 'which interrupts all clients briefly' : 'one at a time';
  const users = formatHolders(open);
  if (
    !(await confirm(`etcd keeps serving the open connections of ${users}. Restart the members to close them, ${how}?`))
  )
    return 'the restart was not confirmed';
  if (!(await (await import('../../members/rollout/deliver.js')).restartMembers(workspace)))
    return 'not every member could be restarted';
  return (await locateUnplannedMembers(workspace))?.length === 0 ? undefined : 'the plan lacks a member';
}

export interface ClosingOptions {
  /** False if the user accepts that connections stay open. Undefined if the command has no such option. */
  readonly restart: boolean | undefined;
  /** When the command began. No member has restarted after what it has ended, whatever the hosts' clocks say. */
  readonly since: Date;
}

/**
 * Closes what users have kept open after an administrator ended their access, also in an earlier command. Call it once
 * the members have the revocation list.
 * @throws {@link WizardError} `connections-open` if some may still be open.
 */
export async function closeOpenConnections(workspace: Workspace, { restart, since }: ClosingOptions): Promise<void> {
  const { report } = workspace;
  const restarts = restart !== false;
  if (restarts) {
    await (await import('../../members/rollout/deliver.js')).resumeRestart(workspace);
    await confirmRejectionsBeforeRestart(workspace);
  }
  const open = await observeOpenConnections(workspace, { isDeliberate: true, since });
  if (!restarts) for (const warning of openConnectionWarnings(open)) report.warnOnce(warning);
  if (!restarts || open.length === 0) return;
  const failure = await restartIfConfirmed(workspace, open);
  if (failure !== undefined)
    throw new WizardError('connections-open', `${describe(open)}, and ${failure}`, {
      hint: [...restartSteps(open), ...(restart ? [{ text: 'to accept that they stay open, add --no-restart' }] : [])],
    });
  report.done(`restarted the members, which closed the connections of ${formatHolders(open)}`);
}
