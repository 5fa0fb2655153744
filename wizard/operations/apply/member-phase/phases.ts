import type { Workspace } from '../../../workspace.js';
import type { LiveMembers } from '../../member-state/live.js';
import { localMembers } from './local.js';
import { manualMembers } from './manual.js';
import type { MemberPhase } from './phase.js';

/** A cluster that runs although Quorate has never installed it was set up by other means, and may have no SSH. */
export async function memberPhaseOf({ dir, runtime: { driver } }: Workspace, live: LiveMembers): Promise<MemberPhase> {
  const isForeign = (await driver.foreignMembers(dir)).length > 0;
  const hasStarted = (await driver.startedMembers(dir)).length > 0;
  switch (driver.control) {
    case 'processes':
      return isForeign && !hasStarted ? manualMembers : localMembers;
    case 'ssh':
      if (isForeign || (live.serving.length > 0 && !hasStarted)) return manualMembers;
      return (await import('./hosts.js')).hostMembers;
    case 'none':
      return manualMembers;
  }
}
