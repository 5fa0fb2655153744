import type { Session } from '../../dir/session.ts';
import {
  readUpkeepResults,
  type UpkeepResult,
  type UpkeepResults,
  type UpkeepTaskName,
  upkeepTaskNames,
  upkeepTasksOf,
  writeUpkeepResults,
} from '../../dir/upkeep-record.ts';
import type { Workspace } from '../../members/workspace.ts';
import { withDir } from '../../util/errors/hints.ts';
import { firstMessage } from '../../util/errors/suppressed.ts';
import { beginWork } from '../../util/errors/work.ts';
import { backupTask } from './backups.ts';
import { renewCertificates } from './certificates.ts';
import { compactionTask } from './compact.ts';
import { defragmentationTask } from './defragment.ts';
import { revokeExpiredGrants } from './grants.ts';
import { deliverCertificates } from './hosts.ts';
import { renewCrl } from './revocations.ts';
import type { UpkeepJob, UpkeepTask } from './task.ts';

const tasks: Readonly<Record<UpkeepTaskName, UpkeepTask>> = {
  backups: backupTask,
  certificates: renewCertificates,
  revocations: renewCrl,
  grants: revokeExpiredGrants,
  hosts: deliverCertificates,
  compaction: compactionTask,
  defragmentation: defragmentationTask,
};

export interface UpkeepListener {
  did(text: string): void;
  failed(task: UpkeepTaskName, error: unknown): void;
}

/** Runs the tasks that are due. A failed task does not stop the others, but an aborted signal does. */
export async function runUpkeep(
  workspace: Workspace,
  listener: UpkeepListener,
  { isManual = false } = {},
): Promise<UpkeepResults> {
  const { plan, dir, dirState, now, signal } = workspace;
  let results = await readUpkeepResults(dirState);
  beginWork();
  for (const name of upkeepTasksOf(plan)) {
    const before = results[name];
    const did: string[] = [];
    const errors: string[] = [];
    const warnings: string[] = [];
    const job: UpkeepJob = {
      workspace,
      hasFailed: before?.failingSince !== undefined,
      did: (text) => {
        did.push(text);
        listener.did(text);
      },
      warn: (text) => {
        warnings.push(text);
        workspace.report.say(`warning: ${text}`);
      },
      failed: (error) => {
        errors.push(firstMessage(error));
        listener.failed(name, error);
      },
    };
    // Suggested commands have to name DIR, because the results are saved and the output is read later in a log.
    await withDir(dir, () =>
      tasks[name](job).catch((error: unknown) => {
        signal.throwIfAborted();
        job.failed(error);
      }),
    );
    const result = resultOf(formatIsoSeconds(now()), did, errors, before);
    const manualOnly = isManual && (before === undefined || before.manualOnly === true);
    results = {
      ...results,
      [name]: { ...result, ...(warnings.length > 0 && { warnings }), ...(manualOnly && { manualOnly }) },
    };
    await writeUpkeepResults(dirState, results);
  }
  return results;
}

/** Records a failure of every task, for a run that could not start. */
export async function recordRefusedUpkeep({ dirState, now }: Session, { message }: Error): Promise<void> {
  const before = await readUpkeepResults(dirState);
  const errors = [`not run: ${message.replace(/\s*\n\s*/g, ' ')}`];
  const results = upkeepTaskNames.map((name) => [name, resultOf(formatIsoSeconds(now()), [], errors, before[name])]);
  await writeUpkeepResults(dirState, Object.fromEntries(results));
}

/** ISO 8601, without fractions of seconds. */
export const formatIsoSeconds = (time: Date): string => time.toISOString().replace(/\.\d+/, '');

function resultOf(at: string, did: string[], errors: string[], before: UpkeepResult | undefined): UpkeepResult {
  const last = did.length > 0 ? { at, did } : before?.last;
  return {
    ranAt: at,
    errors,
    ...(errors.length === 0 ? {} : { failingSince: before?.failingSince ?? at }),
    ...(last === undefined ? {} : { last }),
  };
}
