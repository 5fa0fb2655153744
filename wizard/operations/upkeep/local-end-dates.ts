// The work of the process that ends grants on local members of etcd. It takes no lock, and writes only its log.

import { setTimeout as delay } from 'node:timers/promises';
import { describeEndedGrant, endPassedGrants } from '../../access/end-dates.js';
import { readDirPlan } from '../../dir/plan-store.js';
import { findEndDateProcess } from '../../dir/process-records.js';
import type { Session } from '../../dir/session.js';
import { withRootClient } from '../../members/client/client.js';
import { enforcerOf } from '../../plan/enforcer.js';

const checkMs = 1_000;
/** The plan and root's certificate are read again after this many checks, and after a failure. */
const checksPerConnection = 60;

/** Ends grants until the process is stopped, DIR no longer records it, or the plan no longer needs it. */
export async function endGrantsLocally(session: Session): Promise<void> {
  const { dir, signal, report, now } = session;
  const isWanted = async (): Promise<boolean> => {
    await delay(checkMs, undefined, { signal }).catch(() => {});
    return !signal.aborted && (await findEndDateProcess(dir))?.pid === process.pid;
  };
  let lastFailure = '';
  while (await isWanted()) {
    try {
      const { plan } = (await readDirPlan(session)) ?? {};
      if (plan === undefined) continue;
      if (enforcerOf(plan) !== 'process') return;
      await withRootClient(plan, dir, async (client) => {
        for (let checks = 0; checks < checksPerConnection; checks += 1) {
          for (const grant of await endPassedGrants(client, now(), signal)) report.say(describeEndedGrant(grant));
          lastFailure = '';
          if (!(await isWanted())) return;
        }
      });
    } catch (error) {
      // No failure ends the process, because the members or DIR may be repaired at any time.
      const failure = error instanceof Error ? error.message : String(error);
      if (failure !== lastFailure && !signal.aborted) report.warn(failure);
      lastFailure = failure;
    }
  }
}
