import { isRunRecorded } from '../../dir/has-run.js';
import type { Workspace } from '../../workspace.js';

/** Whether DIR knows that the cluster has run, so that no response means an outage. */
export const hasRun = async ({ dir, runtime }: Workspace): Promise<boolean> =>
  (await runtime.driver.startedMembers(dir)).length > 0 || isRunRecorded(dir);
