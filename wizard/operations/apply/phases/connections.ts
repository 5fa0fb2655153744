// The restart of etcd that closes the connections and watches of ended access.

import { findRestartObstacle } from '../../../access/restarts/close.ts';
import { formatHolders } from '../../../access/restarts/messages.ts';
import { observeOwedRestarts } from '../../../access/restarts/open-connections.ts';
import { readAppliedPlan } from '../../../dir/plan-store.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { command } from '../../../util/errors/hints.ts';
import { automaticChange, type Change, manualChange } from '../../edits/change.ts';
import { listWatchRestart } from '../review/access.ts';
import { nothing, type Phase } from './phase.ts';

/** Lists the restart that earlier revocations still need. Members that can't be reached are listed elsewhere. */
async function listOpenConnections(workspace: Workspace): Promise<readonly Change[]> {
  const { open, isReachable } = await observeOwedRestarts(workspace);
  if (open.length === 0 || !isReachable) return [];
  const subject = `connections of ${formatHolders(open)}`;
  return (await findRestartObstacle(workspace)) === undefined
    ? [automaticChange('auth', 'remove', subject, 'may be open since a revocation; restarts the members')]
    : [manualChange('auth', subject, 'may be open since a revocation', command('restart'))];
}

/**
 * Lists the restart that earlier revocations, or else the pending edits, need. Every command that ends access owes it,
 * so the step `makeOwedRestarts` makes it after the command, once the members have all revocations.
 */
export const connections: Phase = {
  async list(workspace, { listsConnections }) {
    if (!listsConnections) return { changes: [] };
    const earlier = await listOpenConnections(workspace);
    const applied = earlier.length === 0 ? await readAppliedPlan(workspace.dirState) : undefined;
    return { changes: applied === undefined ? earlier : listWatchRestart(applied, workspace.plan) };
  },
  check: nothing,
  run: nothing,
  records: [],
};
