// A store keeps every version of every key until it is compacted. At its quota it refuses all writes.

import * as z from 'zod';
import type { EtcdClient } from '#cluster';
import { dayMs } from '#pki';
import type { Session } from '../../dir/session.ts';
import { StateSection } from '../../dir/state.ts';
import { withRootClient } from '../../members/client/client.ts';
import { compactTo, currentRevision } from '../../members/client/maintenance.ts';
import { hasHostUpkeep } from '../../plan/plan.ts';
import { isInFuture } from '../../util/clock-skew.ts';
import type { UpkeepJob, UpkeepTask } from './task.ts';

const markSchema = z.object({ at: z.iso.datetime(), revision: z.int() });

/** A revision, and the time at which it was the store's latest. */
type Mark = z.infer<typeof markSchema>;

const lastMark = new StateSection('compaction', markSchema);

/** Compacts history older than a day, up to the revision that an earlier run recorded in `dir`. */
export async function compactOldHistory(
  client: EtcdClient,
  { dirState, now, signal, did }: Pick<UpkeepJob, 'did'> & Pick<Session, 'dirState' | 'now' | 'signal'>,
): Promise<void> {
  const noted = await lastMark.read(dirState);
  // A mark that is dated in the future has an unknown age, so it is replaced.
  const mark = noted === undefined || isInFuture(Date.parse(noted.at), now()) ? undefined : noted;
  if (mark !== undefined && now().getTime() - Date.parse(mark.at) < dayMs) return;
  const revision = await currentRevision(client, signal);
  // There may be nothing to compact: Kubernetes compacts its store automatically, and a restored store may be at an
  // earlier revision.
  if (mark !== undefined && mark.revision <= revision && (await compactTo(client, mark.revision, signal)))
    did(`deleted the history of keys before ${mark.at}`);
  const next: Mark = { at: now().toISOString(), revision };
  await lastMark.write(dirState, next);
}

export const compactionTask: UpkeepTask = async ({ workspace, did }) => {
  const { plan, dirState } = workspace;
  if (plan.upkeep?.keepHistory === true || hasHostUpkeep(plan)) return;
  return withRootClient(plan, dirState, (client) => compactOldHistory(client, { ...workspace, did }));
};
