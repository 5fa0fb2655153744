import { join } from 'node:path';
import { authorityFiles } from '#pki';
import { pkiFolder } from '../../../dir/layout.ts';
import type { Plan } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { podRestartStep } from '../hints.ts';
import type { Runtime, RuntimeTexts } from '../runtime.ts';
import { unmanagedRuntime } from '../unmanaged.ts';

const otherTool = 'the tool that runs the members';

const textsOf = (kubeadm: Plan['cluster']['kubeadm']): RuntimeTexts => ({
  start: `use ${otherTool}`,
  afterMove: undefined,
  startRestored: kubeadm
    ? command('deploy --restore')
    : `stop all members, replace member/ in each data folder with the restored folder listed above, start them, and run ${command('access apply')}`,
  restartMember: () => `check it with ${otherTool}`,
  manualRestart: (member) =>
    kubeadm
      ? podRestartStep(member, join(kubeadm.manifests, 'etcd.yaml'))
      : { text: `restart ${member.name}, on ${member.host}, with ${otherTool}` },
  reloadHint: `check them with ${otherTool}`,
  addToStore: (reason) => `start the cluster, then run ${command('access apply')} (${reason})`,
  deliver: () => undefined,
  whenUploaded: '',
  reachability: [],
  firstStart: () => ({ intro: 'next:', lines: [command('status')] }),
  adoption: () => [`${kubeadm ? 'kubeadm' : 'another tool'} keeps running the members (run: external)`],
  installLine: () => '',
});

/** Members that kubeadm, k3s, Ansible or another tool runs. */
export function externalRuntime(plan: Plan): Runtime {
  const { kubeadm } = plan.cluster;
  const crl = join(pkiFolder, authorityFiles.crlDer);
  // The hint also explains a takeover, because `adopt` only guesses from the certificates that another tool is in use.
  const planEdit = `set cluster.run to systemd${kubeadm ? ' and delete cluster.kubeadm' : ''}`;
  const hint = `use ${otherTool}. To take over members that run as etcd.service, ${planEdit} in the plan`;
  const { layout, driver } = unmanagedRuntime(plan, hint);
  return {
    layout: {
      ...layout,
      ...(kubeadm && { kubeadmPki: kubeadm.pki }),
      hasMemberFiles: false,
      settings: () => ({}),
      files: () => [],
      crlPath: () => crl,
    },
    driver: {
      ...driver,
      ...(kubeadm && {
        openRollout: async (session, request) =>
          new (await import('./kubeadm-driver.ts')).KubeadmDriver({ ...session, plan }, kubeadm.manifests, request),
      }),
      requireOwnMembers(action) {
        throw usageError(
          `Quorate can't ${action}: another tool runs the members (run: external)`,
          `use that tool, then update the plan with ${command('adopt')}`,
        );
      },
      describeCrlCopies: async () => [],
      foreignMembers: async () => plan.members.map(({ name }) => name),
    },
    texts: textsOf(kubeadm),
  };
}
