// Hints for recovering members that Quorate does not start.

import { hostUpkeepSettings } from '../../members/runtime/host-upkeep.ts';
import type { Workspace } from '../../members/workspace.ts';
import { hasHostUpkeep, isFilesOnly } from '../../plan/plan.ts';
import type { Hint, NextStep } from '../../util/errors/hints.ts';

/** Explains where to get a backup and how to restore it. Quorate can't download a backup without SSH. */
export function restoreByHandSteps({ plan }: Pick<Workspace, 'plan'>): readonly NextStep[] {
  const restore = ['snapshot', 'restore', 'FILE'];
  if (!hasHostUpkeep(plan)) return [{ text: 'to create their data from a backup', command: restore }];
  const files = `${hostUpkeepSettings(plan).backups.folder}/${plan.cluster.name}-*.db`;
  return [{ text: `copy the newest ${files} from a surviving host to this machine, then`, command: restore }];
}

/**
 * Explains how to repair members that Quorate does not start.
 * @param hasQuorum - Whether the cluster has a quorum, in which case no backup is needed.
 */
export function unmanagedHint(workspace: Workspace, hasQuorum: boolean): Hint {
  const restart = workspace.runtime.texts.restartMember();
  if (!isFilesOnly(workspace.plan)) return restart;
  if (hasQuorum)
    return [{ text: restart }, { text: 'if a host is lost', command: ['member', 'replace', 'NAME', 'ADDRESS'] }];
  return [
    { text: restart },
    { text: 'if most hosts are lost, put the addresses of new ones in the plan, and install them' },
    ...restoreByHandSteps(workspace),
  ];
}
