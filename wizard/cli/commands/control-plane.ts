// Uploads the Kubernetes API server's files, and prints related messages.

import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { command } from '../../errors/hints.js';
import type { Plan } from '../../plan/plan.js';
import { controlPlaneFolder } from '../../workspace/control-plane.js';
import { kubeadmFolder } from '../../workspace/layout.js';
import type { Context } from './command.js';

export function copyToControlPlaneHint(plan: Plan, dir: string): string {
  const folder = controlPlaneFolder(plan);
  return `tar -cC ${quoteShellIfNeeded(join(dir, kubeadmFolder))} . | ssh root@HOST 'mkdir -p ${folder} && tar -xC ${folder} --no-same-owner'`;
}

export const restartApiServerHint = `ssh root@HOST 'crictl stop $(crictl ps -q --name kube-apiserver)'    # the kubelet starts it again`;

/** Uploads DIR/kubeadm to these hosts, if that is confirmed. @throws WizardError `host-failed` after it has tried all */
export async function uploadToControlPlane(context: Context, plan: Plan, hosts: readonly string[]): Promise<void> {
  const { terminal } = context;
  if (hosts.length === 0) return;
  if (!(await context.confirm(`Upload the API server's certificate to ${hosts.join(', ')} over SSH now?`)))
    return terminal.warn(
      `${hosts.join(', ')}: the API server's new files are not on the hosts yet: ${command('kubeadm --yes')}`,
    );
  const { deliverToControlPlane } = await import('../../operations/control-plane.js');
  const { updated, withNewCa, failures } = await deliverToControlPlane(context, plan, hosts);
  if (updated.length > 0) terminal.say(`uploaded the API server's certificate to ${updated.join(', ')}`);
  if (withNewCa.length > 0)
    terminal.say(
      `restart the API servers of ${withNewCa.join(', ')} one at a time, because they read the CA only at startup:\n  ${restartApiServerHint}`,
    );
  if (failures.length > 0) throw (await import('../../runtime/ssh/connect.js')).unusableHostsError(failures);
}
