import { hostname } from 'node:os';
import { join } from 'node:path';
import { authorityFiles } from '#pki';
import { pkiFolder } from '../../../dir/layout.ts';
import type { Plan } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { podRestartStep } from '../hints.ts';
import type { ExternalMembers, Runtime, RuntimeTexts } from '../runtime.ts';

const otherTool = 'the tool that runs the members';

const textsOf = (kubeadm: Plan['cluster']['kubeadm']): RuntimeTexts => ({
  start: `use ${otherTool}`,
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

export function externalRuntime(plan: Plan): Runtime<ExternalMembers> {
  const { kubeadm } = plan.cluster;
  const crl = join(pkiFolder, authorityFiles.crlDer);
  // The hint also explains a takeover, because `adopt` only guesses from the certificates that another tool is in use.
  const planEdit = `set cluster.run to systemd${kubeadm ? ' and delete cluster.kubeadm' : ''}`;
  return {
    layout: {
      machines: [...plan.members.map(({ host }) => host), hostname()],
      hasMemberFiles: false,
      settings: () => ({}),
      files: () => [],
      clusterFiles: () => [],
      dataFolders: () => [],
      crlPath: () => crl,
    },
    driver: {
      kind: 'external',
      startHint: `use ${otherTool}. To take over members that run as etcd.service, ${planEdit} in the plan`,
      manager: async () => 'user',
      startedMembers: async () => [],
      foreignMembers: async () => plan.members.map(({ name }) => name),
    },
    texts: textsOf(kubeadm),
  };
}
