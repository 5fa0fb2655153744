// The phase for what the plan configures outside the cluster: the Kubernetes API server's files, the upkeep timer and
// the administrators' copy of DIR.

import { controlPlaneFolder, currentControlPlaneCopy, outdatedControlPlaneHosts } from '../../../dir/control-plane.ts';
import { lastDirCopySection } from '../../../members/packaging/dir-contents.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { backupSettings } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { pluralize } from '../../../util/format.ts';
import type { Change } from '../../edits/change.ts';
import { automaticChange, manualChange } from '../../edits/change.ts';
import { uploadToControlPlane } from '../../kubernetes/bundles.ts';
import { hasOutdatedSchedule, rescheduleTimer, timerUnitName } from '../../timer/timer.ts';
import { nothing, type Phase } from './phase.ts';

async function listControlPlaneChanges({ plan, dir, dirState }: Workspace): Promise<Change[]> {
  if (plan.controlPlane === undefined) return [];
  if ((await currentControlPlaneCopy(dir)) === undefined)
    return [manualChange('files', 'controlPlane', "the API server's files do not exist yet", command('kubeadm'))];
  const hosts = await outdatedControlPlaneHosts(plan, dirState);
  const effect = `uploads the API server's files to ${controlPlaneFolder(plan)} on ${hosts.join(', ')}`;
  return hosts.length === 0 ? [] : [automaticChange('files', 'change', 'controlPlane', effect)];
}

async function listTimerChanges({ plan, dir }: Workspace): Promise<Change[]> {
  if (!(await hasOutdatedSchedule(plan, dir))) return [];
  const effect = `runs every ${pluralize(backupSettings(plan).everyHours, 'hour')}`;
  return [automaticChange('files', 'change', timerUnitName(plan), effect)];
}

/**
 * Lists a change to the administrators who can decrypt the shared copy of DIR. This phase need not apply it, because
 * the phase `files` records the keys, and every operation that changes DIR ends by storing a new copy.
 */
async function listAdminChanges({ plan, dirState }: Workspace): Promise<Change[]> {
  if (plan.admins === undefined) return [];
  const planned = plan.admins.map(({ key }) => key);
  const last = await lastDirCopySection.read(dirState);
  // A copy without recorded recipients counts as encrypted to the plan's.
  const present = last === undefined ? [] : (last.recipients ?? planned);
  const names = plan.admins.map(({ name }) => name).join(', ');
  const change = automaticChange('files', 'change', 'admins', `the copy of DIR is encrypted to ${names}`);
  if (present.every((key) => planned.includes(key)))
    return planned.every((key) => present.includes(key)) ? [] : [change];
  const warning = `a key that is removed from admins still opens earlier copies of DIR; to replace the keys in them: ${command('cert rotate-ca --new-keys')}`;
  return [{ ...change, warning }];
}

export const surroundings: Phase = {
  /** Depth `quick` skips `admins`, because it verifies an apply before the new copy of DIR is stored. */
  list: async (workspace, { depth }) => ({
    changes: [
      ...(await listControlPlaneChanges(workspace)),
      ...(await listTimerChanges(workspace)),
      ...(depth === 'full' ? await listAdminChanges(workspace) : []),
    ],
  }),
  check: nothing,
  async run({ workspace, incomplete }, record) {
    if (incomplete !== undefined) return;
    const { plan, dir, dirState } = workspace;
    if (await hasOutdatedSchedule(plan, dir)) await rescheduleTimer(plan, dir);
    await uploadToControlPlane(workspace, await outdatedControlPlaneHosts(plan, dirState));
    await record();
  },
  records: [['controlPlane']],
};
