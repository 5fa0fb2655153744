import test from 'ava';
import type { ApplyStep } from '../../../../wizard/artifacts/apply.ts';
import { defaultNodeVersion } from '../../../../wizard/members/packaging/node-versions.ts';
import type { ClusterHealth, Health } from '../../../../wizard/operations/health/health.ts';
import { findProblems } from '../../../../wizard/operations/health/problems.ts';
import type { MemberReport } from '../../../../wizard/operations/health/report.ts';
import { suggestTasks } from '../../../../wizard/ui/interview/questions/unfinished.ts';
import { version } from '../../../../wizard/version.ts';
import { samplePlan } from '../../../support/plans.ts';

// States of clusters on servers, which problem-cases.ts can't cause.

function clusterWith(change: Partial<MemberReport> = {}): ClusterHealth {
  const member: MemberReport = { name: 'm1', endpoint: '', pid: undefined, state: 'leader', ...change };
  return {
    report: {
      cluster: 'demo',
      engine: 'etcd',
      healthy: member.state === 'leader',
      members: [member],
      certificates: [],
    },
    access: { unknown: 'no response' },
    openConnections: [],
    servesKubernetesWithoutAuth: false,
    unfinishedRecovery: undefined,
  };
}

const settled: Health = {
  plan: samplePlan('etcd', 'systemd', 1),
  dir: '/srv/quorate',
  cluster: clusterWith(),
  files: { steps: [], move: undefined, startedBeforeMove: false },
  edits: { changes: [], added: [], live: { serving: [], list: undefined } },
  inventory: [],
  services: {},
  manager: 'ssh',
  stage: 'started',
  pendingOnHosts: [],
  outdatedControlPlane: [],
  missingUsers: [],
  rotation: { stage: 'none', replacesKeys: false },
  overdueTasks: [],
  lastBackup: undefined,
  lastLocalBackup: undefined,
  fingerprint: undefined,
  outdated: undefined,
  examination: [],
};

const down = clusterWith({ state: 'unreachable' });
const open = clusterWith({ authEnabled: false });
const pendingOnHosts = [{ member: 'm1', scope: 'settings' }] as const;

const states: Record<string, readonly [state: Partial<Health>, codes: string[], tasks: string[]]> = {
  'a healthy cluster': [{}, [], []],
  'a cluster that is not installed': [
    { cluster: down, manager: 'user', stage: 'written' },
    ['not-deployed'],
    ['install the cluster'],
  ],
  'a cluster that has run without a deployment': [
    {
      cluster: down,
      manager: 'user',
      plan: { ...settled.plan, cluster: { ...settled.plan.cluster, filesOnly: true } },
    },
    ['unreachable'],
    ['repair the cluster'],
  ],
  'a failed member and unscheduled renewal': [
    { cluster: down, services: { renewal: { scheduled: false } } },
    ['unreachable', 'renewal-unscheduled'],
    ['repair the cluster', 'schedule backups and renewal'],
  ],
  'stopped local members and an end date': [
    {
      plan: samplePlan('etcd', 'local', 1),
      manager: 'local',
      cluster: clusterWith({ state: 'unreachable', ended: 'stopped' }),
      unenforcedEndDates: [{ user: 'ann', endsAt: 0, what: 'nothing enforces it' }],
    },
    ['end-date-unenforced', 'store-unreachable'],
    ['start the members', 'start the portal'],
  ],
  'a member that could not be compared': [{ cluster: clusterWith({ isUncompared: true }) }, ['agreement-unknown'], []],
  'reports of backups that could not be read': [
    { cluster: { ...clusterWith(), report: { ...clusterWith().report, hostUpkeepError: 'no response' } } },
    ['backups-unknown'],
    [],
  ],
  'an alarm': [{ cluster: clusterWith({ alarms: ['NOSPACE'] }) }, ['alarm-raised'], ['repair the cluster']],
  'pending settings during a CA rotation': [
    { pendingOnHosts, rotation: { stage: 'both-trusted', replacesKeys: false } },
    ['host-outdated', 'rotation-unfinished'],
    ['apply the plan', 'continue the CA rotation'],
  ],
  'an interrupted recovery': [
    { cluster: { ...open, unfinishedRecovery: 'a restore was interrupted' } },
    ['auth-off', 'recovery-unfinished'],
    ['repair the cluster', 'enable auth'],
  ],
  'Kubernetes without auth': [{ cluster: { ...open, servesKubernetesWithoutAuth: true } }, ['auth-off'], []],
  'an outdated copy of DIR': [
    { pendingOnHosts, missingUsers: ['ann'], outdated: { what: 'outdated', hint: 'fetch the newest copy' } },
    ['dir-outdated', 'host-outdated', 'users-unplanned'],
    [],
  ],
};

for (const [title, [state, codes, tasks]] of Object.entries(states))
  test(`for ${title}, the menu offers: ${tasks.join(', ') || 'no repair'}`, (t) => {
    const health = { ...settled, ...state };
    const problems = findProblems(health, new Date());
    t.deepEqual(
      problems.map(({ code }) => code),
      codes,
    );
    t.deepEqual(
      suggestTasks(problems, health.rotation.stage).map(({ label }) => label),
      tasks,
    );
  });

const runtimes = [
  ['systemd', true, '26.3.0', /^node-outdated quorate deploy --node 26\.\d+\.\d+$/],
  ['systemd', true, '27.9.0', /^node-outdated/],
  ['systemd', true, defaultNodeVersion, /^$/],
  ['systemd', true, '26.100.0', /^$/],
  ['systemd', true, undefined, /^node-unknown quorate deploy$/],
  ['systemd', false, '26.3.0', /^node-outdated quorate deploy --script .*one host at a time$/],
  ['static-pod', true, '26.3.0', /^node-outdated quorate deploy --node 26\.\d+\.\d+$/],
  ['statefulset', false, '26.3.0', /^node-outdated .*quorate program .*cluster\.image.*kubectl.* apply/],
  ['local', false, '26.3.0', /^$/],
] as const;

for (const [run, isDeployed, nodeVersion, expected] of runtimes)
  test(`the advice on a member's Node.js ${nodeVersion}: ${run}${isDeployed ? ', over SSH' : ''}`, (t) => {
    const plan = { ...settled.plan, cluster: { name: 'demo', engine: 'included', run } } as const;
    const cluster = clusterWith({ quorateVersion: '0.5.0', ...(nodeVersion && { nodeVersion }) });
    const problems = findProblems(
      { ...settled, plan, cluster, manager: isDeployed ? 'ssh' : 'user', stage: isDeployed ? 'started' : 'written' },
      new Date(),
    );
    const found = problems.filter(({ code }) => code.startsWith('node-'));
    t.regex(found.map(({ code, hint }) => `${code} ${hint}`).join(), expected);
    t.true(found.every(({ severity, advisory }) => severity === 'info' || advisory));
  });

const stepFor = (path: string, because: string) =>
  ({ action: because ? 'replace' : 'create', because, artifact: { kind: 'text', path } }) as unknown as ApplyStep;
const rewrittenFiles = {
  steps: [stepFor('a', 'differs'), stepFor('b', 'differs'), stepFor('c', '')],
  move: undefined,
  startedBeforeMove: false,
};
const planWith = (engine: 'included' | 'etcd', run: 'local' | 'systemd') =>
  ({ ...settled.plan, cluster: { name: 'demo', engine, run } }) as const;
const onServers = { plan: planWith('included', 'systemd'), manager: 'ssh', stage: 'started' } as const;
const earlierMember = clusterWith({ quorateVersion: '0.9.0', nodeVersion: defaultNodeVersion });

/** Each row has the findings, with their first commands. */
const upgrades: Record<string, [Partial<Health>, string[]]> = {
  'a local member': [
    { plan: planWith('included', 'local'), manager: 'local', cluster: earlierMember },
    ['not upgraded yet: m1 → restart'],
  ],
  'a member on a server, and files': [
    { ...onServers, cluster: earlierMember, files: rewrittenFiles },
    ['missing → apply --live', 'not upgraded yet: m1, 2 files → apply --live'],
  ],
  'an upgraded member, and edited files': [
    {
      ...onServers,
      cluster: clusterWith({ quorateVersion: version(), nodeVersion: defaultNodeVersion }),
      files: rewrittenFiles,
    },
    ['differs → apply --live', 'differs → apply --live', 'missing → apply --live'],
  ],
  'a release that --program has chosen': [
    { ...onServers, cluster: earlierMember, programs: { chosen: { old: version() } } },
    [],
  ],
  "the programs on etcd's hosts": [
    { ...onServers, plan: planWith('etcd', 'systemd'), programs: { node: defaultNodeVersion } },
    ["not upgraded yet: the hosts' programs → apply --live"],
  ],
  "upgraded programs on etcd's hosts": [
    { ...onServers, plan: planWith('etcd', 'systemd'), programs: { node: defaultNodeVersion, quorate: version() } },
    [],
  ],
  'a portal on this machine': [
    { services: { portal: { running: true, needsUpgrade: true } } },
    ['not upgraded yet: the portal → portal --detach'],
  ],
};

test('pods with their own image are upgraded by a new image, also over SSH', (t) => {
  const cluster = { name: 'demo', engine: 'included', run: 'static-pod', image: 'quorate:old' } as const;
  const health = { ...settled, ...onServers, plan: { ...settled.plan, cluster }, cluster: earlierMember };
  const found = findProblems(health, new Date()).find(({ code }) => code === 'upgrade-unfinished');
  t.regex(found?.hint ?? '', /^build an image/);
});

for (const [title, [state, expected]] of Object.entries(upgrades))
  test(`what remains of an upgrade: ${title}`, (t) => {
    const problems = findProblems({ ...settled, ...state }, new Date());
    t.deepEqual(problems.map(({ what, command }) => `${what} → ${command?.join(' ')}`).sort(), expected);
  });
