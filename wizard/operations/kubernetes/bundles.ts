// Uploads the Kubernetes API server's files, and prints related messages.

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { changeTimeOf, listFolder } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import type { ControlPlaneCopy } from '../../dir/control-plane.ts';
import {
  controlPlaneCopies,
  controlPlaneFolder,
  currentControlPlaneCopy,
  manualCopyHost,
  outdatedControlPlaneHosts,
} from '../../dir/control-plane.ts';
import { kubeadmFolder, manifestFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Plan } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { leaveStep } from '../../util/errors/work.ts';

export function copyToControlPlaneHint(plan: Plan, dir: string): string {
  const folder = controlPlaneFolder(plan);
  return `tar -cC ${quoteShellIfNeeded(join(dir, kubeadmFolder))} . | ssh root@HOST 'mkdir -p ${folder} && tar -xC ${folder} --no-same-owner'`;
}

export const restartApiServerHint = `ssh root@HOST 'crictl stop $(crictl ps -q --name kube-apiserver)'    # the kubelet starts it again`;

/**
 * Uploads DIR/kubeadm to these hosts if the user confirms.
 * @throws {@link WizardError} `host-failed` if an upload fails. The other hosts are tried first.
 */
export async function uploadToControlPlane(workspace: Workspace, hosts: readonly string[]): Promise<void> {
  const { report } = workspace;
  if (hosts.length === 0) return;
  if (!(await workspace.confirm(`Upload the API server's certificate to ${hosts.join(', ')} over SSH now?`)))
    return leaveStep(
      report,
      `${hosts.join(', ')}: the API server's new files are not on the hosts yet: ${command('kubeadm --yes')}`,
    );
  const { deliverToControlPlane } = await import('./control-plane.ts');
  const { updated, withNewCa, failures } = await deliverToControlPlane(workspace, hosts);
  if (updated.length > 0) report.say(`uploaded the API server's certificate to ${updated.join(', ')}`);
  if (withNewCa.length > 0)
    report.say(
      `restart the API servers of ${withNewCa.join(', ')} one at a time, because they read the CA only at startup:\n  ${restartApiServerHint}`,
    );
  if (failures.length > 0) throw (await import('../../members/runtime/ssh/connect.ts')).unusableHostsError(failures);
}

interface BundleState {
  readonly apiServer: ControlPlaneCopy | undefined;
  readonly manifests: string;
}

export async function readBundleState(dir: string): Promise<BundleState> {
  const folder = join(dir, manifestFolder);
  const manifests = await Promise.all((await listFolder(folder)).map((name) => changeTimeOf(join(folder, name))));
  return { apiServer: await currentControlPlaneCopy(dir), manifests: manifests.join() };
}

/**
 * Uploads the API server's files if they have changed since `before`, or says how to deliver them and the manifests.
 * Call it after a command has changed DIR.
 */
export async function deliverBundles(workspace: Workspace, before: BundleState): Promise<void> {
  const { plan, report, dir, dirState, runtime } = workspace;
  const after = await readBundleState(dir);
  const deliver = runtime.texts.deliver(dir);
  if (after.manifests !== before.manifests && before.manifests !== '')
    report.sayOnce(`to install the changed files: ${deliver}`);
  if (before.apiServer === undefined || isDeepStrictEqual(after.apiServer, before.apiServer)) return;
  if (plan.controlPlane !== undefined)
    return uploadToControlPlane(workspace, await outdatedControlPlaneHosts(plan, dirState));
  if ((await controlPlaneCopies.read(dirState))?.[manualCopyHost]?.serial !== after.apiServer?.serial)
    report.warn(`the API server has a new certificate: ${command('kubeadm')} says how to copy it`);
}
