import { isRunRecorded } from '../../dir/has-run.js';
import type { Workspace } from '../../workspace.js';

/** Whether DIR records that the cluster has run, in which case a lack of responses means an outage. */
export const hasRun = async ({ dir, runtime }: Workspace): Promise<boolean> =>
  (await runtime.driver.startedMembers(dir)).length > 0 || isRunRecorded(dir);
