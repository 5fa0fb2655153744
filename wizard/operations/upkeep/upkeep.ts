import type { Plan } from '../../plan/plan.js';
import type { Session } from '../../session.js';
import {
  type Result,
  type Results,
  readResults,
  type TaskName,
  taskNames,
  writeResults,
} from '../../workspace/upkeep-record.js';
import { saveBackup } from './backups.js';
import { renewCertificates } from './certificates.js';
import { compact } from './compact.js';
import { defragment } from './defragment.js';
import { endGrants } from './grants.js';
import { deliverCertificates } from './hosts.js';
import { renewRevocations } from './revocations.js';
import type { Job, Task } from './task.js';

const tasks: Readonly<Record<TaskName, Task>> = {
  backups: saveBackup,
  certificates: renewCertificates,
  revocations: renewRevocations,
  grants: endGrants,
  hosts: deliverCertificates,
  compaction: compact,
  defragmentation: defragment,
};

export interface Listener {
  did(text: string): void;
  failed(task: TaskName, error: unknown): void;
}

/** Does what is due. A task that fails keeps no other from running. @throws the reason of the signal */
export async function keepUp(context: Session, plan: Plan, listener: Listener): Promise<Results> {
  const { dir, now, signal } = context;
  let results = await readResults(dir);
  for (const name of taskNames) {
    const before = results[name];
    const did: string[] = [];
    const errors: string[] = [];
    const job: Job = {
      ...{ context, plan, hasFailed: before?.failingSince !== undefined },
      did: (text) => {
        did.push(text);
        listener.did(text);
      },
      failed: (error) => {
        errors.push(error instanceof Error ? error.message : String(error));
        listener.failed(name, error);
      },
    };
    await tasks[name](job).catch((error: unknown) => {
      signal.throwIfAborted();
      job.failed(error);
    });
    results = { ...results, [name]: resultOf(timeText(now()), did, errors, before) };
    await writeResults(dir, results);
  }
  return results;
}

/** ISO 8601, without fractions of seconds. */
export const timeText = (time: Date): string => time.toISOString().replace(/\.\d+/, '');

function resultOf(at: string, did: string[], errors: string[], before: Result | undefined): Result {
  const last = did.length > 0 ? { at, did } : before?.last;
  return {
    ...{ ranAt: at, errors },
    ...(errors.length === 0 ? {} : { failingSince: before?.failingSince ?? at }),
    ...(last === undefined ? {} : { last }),
  };
}
