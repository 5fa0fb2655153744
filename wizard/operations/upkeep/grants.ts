import { withTimeout } from '#cluster';
import { describeEndedGrant } from '../../access/end-dates.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { activeGrants, isOverdue } from '../../access/history/grants.ts';
import { openConnectionWarnings } from '../../access/restarts/messages.ts';
import { observeOwedRestarts } from '../../access/restarts/open-connections.ts';
import { isUnavailable, withRootClient } from '../../members/client/client.ts';
import { syncAccessFromDir } from '../credentials/grants.ts';
import type { UpkeepTask } from './task.ts';

const timeoutMs = 120_000;

/** Revokes expired grants, and records in the history what was changed directly in the store. */
export const revokeExpiredGrants: UpkeepTask = async ({ workspace, did, warn }) => {
  const { plan, dir, dirState, now, signal } = workspace;
  const options = { now: now(), isUnattended: true };
  try {
    const { expired } = await withRootClient(plan, dirState, (client) =>
      withTimeout(timeoutMs, signal, (late) =>
        syncAccessFromDir(client, { ...workspace, signal: late }, { level: 'decisions' }, options),
      ),
    );
    for (const grant of expired) did(describeEndedGrant(grant));
    const { open } = await observeOwedRestarts(workspace, { saves: true });
    for (const warning of openConnectionWarnings(open)) warn(warning);
  } catch (error) {
    // Other tasks report a cluster that is down, so this task fails for that only if a grant is overdue.
    if (
      !isUnavailable(error) ||
      activeGrants(await openHistoryFile(dir).read()).some((grant) => isOverdue(grant, options.now))
    )
      throw error;
  }
};
