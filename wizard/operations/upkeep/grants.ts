import { within } from '#cluster';
import { historyOf } from '../../access/history/file.js';
import { isOverdue, openGrants } from '../../access/history/grants.js';
import { asRoot } from '../../store/client.js';
import { isUnreachable } from '../users/add.js';
import { updateGrants } from '../users/grants.js';
import type { Task } from './task.js';

const timeoutMs = 120_000;

/** Ends the grants whose end date has passed, and records in the history what was changed directly in the store. */
export const endGrants: Task = async ({ context: { dir, now, signal }, plan, did }) => {
  const job = { plan, dir, now: now(), isUnattended: true };
  try {
    const { expired } = await asRoot(plan, dir, (client) =>
      within(timeoutMs, signal, (late) => updateGrants(client, { ...job, signal: late })),
    );
    for (const { user, role } of expired) did(`revoked role ${role} from user ${user}: its end date has passed`);
  } catch (error) {
    // Other tasks report a cluster that is down.
    if (!isUnreachable(error) || openGrants(await historyOf(dir).read()).some((grant) => isOverdue(grant, job.now)))
      throw error;
  }
};
