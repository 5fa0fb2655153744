// What the wizard offers once it has a plan.

import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { command } from '../../errors/hints.js';
import type { Plan } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { membersFolder } from '../../workspace/layout.js';

/** Whether the wizard starts the members itself; otherwise it offers to deploy them. */
export const runsLocally = ({ cluster }: Plan): boolean => cluster.run === 'local';

/**
 * Whether the wizard asks for a CA passphrase when the answers come from a file. It does not for local members: `quorate cert passphrase` can add one
 * later.
 */
export const shouldEncryptCaKey = (plan: Plan): boolean => !runsLocally(plan) && plan.pki.key === undefined;

/** Whether the wizard offers to install the members over SSH. */
export const canDeployOverSsh = ({ cluster }: Plan): boolean =>
  cluster.run === 'systemd' || cluster.run === 'static-pod';

/** The commands that start a cluster that the wizard does not start. */
export function installInstructions(
  plan: Plan,
  dir: string,
  deployOptions: readonly string[] = [],
): { readonly intro: string; readonly lines: readonly string[] } {
  const { run, engine, image } = plan.cluster;
  const install = runtimeFor(plan).texts.deliver(dir) ?? command('status');
  if (run === 'local') return { intro: 'next, to start it:', lines: [command('up --detach')] };
  if (run === 'external') return { intro: 'next:', lines: [install] };
  if (run !== 'statefulset') {
    const intro = `each host's certificates and ${run === 'systemd' ? 'units' : 'manifest'} are in ${join(dir, membersFolder)}/NAME/\nnext, to install them:`;
    const forKubernetes =
      run === 'static-pod' ? [`${command('kubeadm')} >kubeadm.yaml    # if it is for Kubernetes`] : [];
    return { intro, lines: [...forKubernetes, [install, ...deployOptions.map(quoteShellIfNeeded)].join(' ')] };
  }
  if (engine === 'etcd')
    return {
      intro: 'next, to start it and enable auth:',
      lines: [install, `${command('bootstrap')}    # once the pods are ready`],
    };
  const push = `skopeo copy docker-archive:quorate.image.tar docker://${image ?? 'REGISTRY/quorate'}`;
  return {
    intro: 'next, to build the image and start it:',
    lines: ['quorate program quorate.image.tar', push, install],
  };
}
