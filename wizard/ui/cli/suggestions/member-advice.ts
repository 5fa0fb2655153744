// Advice that depends on who runs the members.

import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates/shell';
import { manifestFolder, planFile } from '../../../dir/layout.ts';
import { commonLayout } from '../../../members/runtime/host-layout.ts';
import { kubectlCommand } from '../../../members/runtime/kubectl/kubectl.ts';
import { urlHost } from '../../../plan/address.ts';
import { nextMemberName, type Plan } from '../../../plan/plan.ts';
import type { NextStep } from '../../../util/errors/hints.ts';
import { formatNames, quoteValue } from '../../../util/format.ts';
import { type Advice, editPlanStep, type Situation, step } from './situation.ts';

/**
 * Wraps advice so that it is given only if Quorate writes the members' files. Without a plan, or for members that
 * another tool runs, it returns an explanation instead.
 */
const forOwnMembers =
  (advise: (situation: Situation, plan: Plan) => readonly NextStep[]): Advice =>
  (situation) => {
    const { cluster, dir } = situation;
    if (cluster.mode === 'none')
      return [{ text: `there is no valid plan at ${join(dir, planFile)}; --dir selects the folder of a cluster` }];
    if (cluster.mode === 'external')
      return [{ text: `Quorate does not run the members of ${cluster.plan.cluster.name}: use the tool that does` }];
    return advise(situation, cluster.plan);
  };

const namedMembers = ({ operands }: Situation, { members }: Plan): readonly string[] =>
  members.map(({ name }) => name).filter((name) => operands.includes(name));

/** Wraps advice for all or the named members, so that another word is never taken to mean all of them. */
const forNamedMembers = (advise: Parameters<typeof forOwnMembers>[0]): Advice =>
  forOwnMembers((situation, plan) => {
    const names = plan.members.map(({ name }) => name);
    const known = [...names, plan.cluster.name, 'cluster', 'all', 'etcd'];
    const other = situation.operands.find((word) => !known.includes(word));
    if (other === undefined) return advise(situation, plan);
    return [{ text: `${quoteValue(other)} is no member; the members are ${formatNames(names)}` }];
  });

const manifestMoves = {
  start: "put the member's manifest into /etc/kubernetes/manifests",
  stop: "move the member's manifest out of /etc/kubernetes/manifests",
};

/** Explains how to start or stop members with systemd, the kubelet or kubectl. */
function manually(action: keyof typeof manifestMoves, situation: Situation, plan: Plan): NextStep {
  const { name, run } = plan.cluster;
  if (run === 'statefulset') {
    const scale = `scale statefulset/${name} --replicas=${action === 'stop' ? 0 : plan.members.length}`;
    return { text: `to ${action} all members: ${kubectlCommand(plan)} ${scale}` };
  }
  const named = namedMembers(situation, plan);
  const where = named.length === 0 ? 'on each host' : `on the host of ${named.join(', ')}`;
  const how = run === 'systemd' ? `sudo systemctl ${action} ${commonLayout(plan).service}` : manifestMoves[action];
  return { text: `${where}: ${how}` };
}

export const start = forNamedMembers((situation, plan) => {
  if (situation.cluster.mode !== 'local') return [manually('start', situation, plan)];
  const named = namedMembers(situation, plan);
  if (named.length === 0) return [step('to start every member that is not running', 'up --detach')];
  return [step(`to start only ${named.join(', ')}`, 'up --detach', ...named)];
});

export const stop = forNamedMembers((situation, plan) => {
  if (situation.cluster.mode !== 'local') return [manually('stop', situation, plan)];
  const named = namedMembers(situation, plan);
  if (named.length === 0) return [step('to stop all members, which keep their data', 'down')];
  return [step(`to stop only ${named.join(', ')}`, 'down', ...named)];
});

export const reboot = forNamedMembers((situation, plan) => [
  step('to restart the members, but not their hosts', 'restart', ...namedMembers(situation, plan)),
]);

export const destroy = forNamedMembers((situation, plan) => {
  const { cluster, dir, value } = situation;
  const target = value('-target', '--target') ?? namedMembers(situation, plan)[0];
  if (target !== undefined) return [step('to remove one member from the cluster', 'member remove', target)];
  if (cluster.mode === 'deployed')
    return [step('to uninstall the members; it asks before it deletes their data', 'deploy --remove')];
  if (cluster.mode === 'statefulset') {
    const manifests = quoteShellIfNeeded(join(dir, manifestFolder));
    return [{ text: `to delete everything but the volumes: ${kubectlCommand(plan)} delete -f ${manifests}` }];
  }
  if (cluster.mode !== 'local')
    return [manually('stop', situation, plan), { text: 'then delete the files that you copied there, and the data' }];
  const dataDirs = [plan.cluster, ...plan.members].flatMap(({ dataDir }) => dataDir ?? []);
  return [
    step('stop the members', 'down'),
    { text: `then delete the folder ${[dir, ...dataDirs].join(' and ')}; the data and the CA are lost permanently` },
  ];
});

export const upgrade = forOwnMembers((situation, plan) => {
  const { mode } = situation.cluster;
  const isEtcd = plan.cluster.engine === 'etcd';
  if (isEtcd && plan.cluster.etcdPath !== undefined && plan.cluster.run === 'systemd')
    return [editPlanStep(situation, 'install the next minor version on the hosts, and set cluster.etcdPath to it')];
  if (isEtcd && plan.cluster.etcdVersion !== undefined && plan.cluster.run !== 'local')
    return [editPlanStep(situation, 'set cluster.etcdVersion to the next minor version')];
  if (isEtcd && ['static-pod', 'statefulset'].includes(plan.cluster.run))
    return [editPlanStep(situation, 'set cluster.image to the next minor version')];
  if (mode === 'statefulset') return [editPlanStep(situation, 'set cluster.image to the new image')];
  if (mode !== 'deployed')
    return [{ text: `install the new ${isEtcd ? 'etcd' : 'Quorate'} where the members run` }, step('then', 'restart')];
  return isEtcd
    ? [step('for a rolling upgrade, one minor version at a time', 'deploy --etcd VERSION')]
    : [step('install the new Quorate on this machine, then run', situation.apply)];
});

export const addMember = forOwnMembers(({ operands, value }) => {
  const peer = URL.parse(value('--peer-urls') ?? '');
  const address = peer?.port ? `${peer.hostname}:${Number(peer.port) - 1},${peer.port}` : 'HOST';
  return [step('the address follows the name', 'member add', operands[0] ?? 'NAME', address)];
});

export const resize = forOwnMembers(({ cluster, value }, plan) => {
  const { members } = plan;
  if (Number(value('--members', '--nodes')) < members.length)
    return [step('remove one member at a time', 'member remove', members.at(-1)?.name ?? 'NAME')];
  const address = cluster.mode === 'local' ? [] : ['HOST'];
  return [step('add one member at a time', 'member add', nextMemberName(plan), ...address)];
});

export const movePorts = forOwnMembers(({ cluster, value }, { members }) => {
  const port = Number(value('--port', '--client-port') ?? members[0]?.clientPort);
  const text = 'to move the members to that port';
  if (cluster.mode === 'local') return [step(text, 'apply --listen', `${urlHost(members[0]?.host ?? '')}:${port}`)];
  return [step(text, 'apply --set', `members[*].clientPort=${port}`, '--set', `members[*].peerPort=${port + 1}`)];
});
