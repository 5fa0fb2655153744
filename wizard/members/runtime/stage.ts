// How far a cluster has come. Commands differ in what they do at a stage, but not in which stage they find.

import { readRecord } from '../../dir/applied-plan.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { isRunRecorded } from '../../dir/has-run.ts';
import { hasInstallers } from '../../dir/installers.ts';
import type { Runtime } from './runtime.ts';

/**
 * The stage of a cluster that Quorate has never seen.
 * - `unwritten`: DIR has no files of the cluster yet.
 * - `written`: DIR has them, and nothing shows that they have left it.
 * - `packaged`: installers were written too. They may have been run on hosts that this machine can't reach.
 */
export type EarlyStage = 'unwritten' | 'written' | 'packaged';

/**
 * The stage according to DIR, without asking any member.
 * - `adopted`: the members were set up by other means, and none has run from DIR's files.
 * - `started`: a member has run, so a lack of responses means an outage.
 */
export type Stage = EarlyStage | 'adopted' | 'started';

/**
 * The stage once the members have been asked.
 * - `running`: a member responds or has a process.
 * - `stopped`: the cluster exists, and each member is known to have no process.
 * - `unreachable`: the cluster exists, and the observation has failed. Its members may be serving clients.
 */
export type ObservedStage = EarlyStage | 'running' | 'stopped' | 'unreachable';

export async function readStage({
  dirState,
  runtime: { driver },
}: {
  dirState: DirState;
  runtime: Runtime;
}): Promise<Stage> {
  if ((await driver.startedMembers(dirState)).length > 0 || (await isRunRecorded(dirState))) return 'started';
  if ((await readRecord(dirState)).state === 'unapplied') return 'unwritten';
  if ((await driver.foreignMembers(dirState)).length > 0) return 'adopted';
  return (await hasInstallers(dirState)) ? 'packaged' : 'written';
}

/** Whether no member can have run. Only then may a command skip what a member would have to do or to confirm. */
export const isNew = (stage: Stage | ObservedStage): stage is 'unwritten' | 'written' =>
  stage === 'unwritten' || stage === 'written';

/** Whether no member is known to have run. Unlike {@link isNew}, this includes a cluster whose installers may have run. */
export const isEarly = (stage: Stage | ObservedStage): stage is EarlyStage => isNew(stage) || stage === 'packaged';
