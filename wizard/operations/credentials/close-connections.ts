import { findRestartObstacle } from '../../access/restarts/close.ts';
import { formatHolders } from '../../access/restarts/messages.ts';
import { observeOwedRestarts } from '../../access/restarts/open-connections.ts';
import type { Workspace } from '../../members/workspace.ts';
import { command } from '../../util/errors/hints.ts';
import { automaticChange, type Change, manualChange } from '../edits/change.ts';

/** Lists the restart that earlier revocations still need. Members that can't be reached are listed elsewhere. */
export async function listOpenConnections(workspace: Workspace): Promise<readonly Change[]> {
  const { open, isReachable } = await observeOwedRestarts(workspace);
  if (open.length === 0 || !isReachable) return [];
  const subject = `connections of ${formatHolders(open)}`;
  return (await findRestartObstacle(workspace)) === undefined
    ? [automaticChange('auth', 'remove', subject, 'may be open since a revocation; restarts the members')]
    : [manualChange('auth', subject, 'may be open since a revocation', command('restart'))];
}
