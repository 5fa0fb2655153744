import type { RotationStage } from '../../../dir/rotation-stage.ts';
import { snapshotName } from '../../../members/client/snapshot-save.ts';
import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { urlHost } from '../../../plan/address.ts';
import { withMember } from '../../../plan/edit-text.ts';
import { podMember } from '../../../plan/kubernetes-schema.ts';
import { namespaceOf } from '../../../plan/namespace.ts';
import { localPorts, nextMemberName, type Plan } from '../../../plan/plan.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { parseMemberLine } from '../../cli/prompts/member-line.ts';
import { canDeployOverSsh, runsLocally } from '../../cli/prompts/offers.ts';
import { type ChoiceRow, createChoiceQuestion, createTextQuestion, textAnswer } from '../../cli/prompts/question.ts';
import { roleTasks, userTasks } from './access-tasks.ts';
import { restoreTask } from './restore-task.ts';
import { settingTasks } from './setting-tasks.ts';
import { checkPathAbsent, commandTask, type MenuTask, pathAnswer, validatePlanEdit } from './task.ts';

// The menu's tasks for an existing cluster. Each runs a command that the user could also type.

/** The facts about a cluster that determine which tasks and questions the menu offers. */
export interface ExistingCluster {
  readonly plan: Plan;
  /** The stage of the CA rotation. */
  readonly stage: RotationStage;
}

/** Proposes a name and address for a new member. Empty for servers, whose addresses can't be guessed. */
function nextMemberLine(plan: Plan): string {
  const { cluster, members } = plan;
  if (cluster.run === 'local')
    return `${nextMemberName(plan)} ${urlHost(members[0]?.host ?? '127.0.0.1')}:${localPorts(members.length).clientPort}`;
  if (cluster.run !== 'statefulset') return '';
  const { name, host } = podMember(cluster.name, namespaceOf(plan), members.length);
  return `${name} ${host}`;
}

function memberTasks(plan: Plan): readonly MenuTask[] {
  const { members } = plan;
  if (!runtimeFor(plan).layout.hasMemberFiles) return [];
  const proposal = nextMemberLine(plan);
  const withName = (line: string): string => (/\s/.test(line) ? line : `${nextMemberName(plan)} ${line}`);
  const lineFinding = (line: string): Finding | undefined =>
    validatePlanEdit(plan, (text) =>
      withMember(text, { ...parseMemberLine(withName(line).replace(/(?<= )\S+@/, '')), joins: true }),
    );
  const adding: MenuTask = {
    id: 'add-member',
    label: 'add a member',
    description:
      members.length % 2 === 0
        ? 'joins as a learner, and becomes a voter once it has caught up'
        : 'add two to tolerate one more failure; each joins as a learner, and then becomes a voter',
    questions: [
      createTextQuestion(
        'member',
        canDeployOverSsh(plan) ? 'Server, as USER@HOST or an address' : 'Name and address',
        proposal,
        lineFinding,
      ),
    ],
    confirmation: 'here',
    command: (answers) => ['member', 'add', ...withName(textAnswer(answers, 'member').trim()).split(/\s+/)],
  };
  const onOne = (verb: string, label: string, description: string): MenuTask => ({
    id: `${verb}-member`,
    label,
    description,
    confirmation: 'by the command',
    questions: [
      createChoiceQuestion(
        'name',
        'Member',
        members.map(({ name, host }) => [name, name, host]),
      ),
    ],
    command: (answers) => ['member', verb, textAnswer(answers, 'name')],
  });
  if (members.length < 2) return [adding];
  return [
    adding,
    onOne('replace', 'replace a member', 'the new member gets new keys, and copies the data from the others'),
    onOne('remove', 'remove a member', 'if the others keep quorum without it'),
  ];
}

export const renewal: MenuTask = {
  id: 'renew',
  label: 'renew certificates',
  description: 'keeps the existing keys; members on this machine reload them',
  questions: [
    createChoiceQuestion('which', 'Certificates', [
      ['due', 'those that are due', 'from 30 days before they expire'],
      ['all', 'all', 'of members and users'],
    ]),
  ],
  confirmation: 'here',
  command: ({ which }) => ['cert', 'renew', ...(which === 'all' ? ['--all'] : [])],
};

const finishing = createChoiceQuestion('how', 'The new CA signs, the old one is still trusted', [
  ['wait', 'show what is left to do', 'such as kits that have to be handed out again'],
  ['finish', 'stop trusting the old CA', 'its certificates are rejected from then on'],
]);

export const rotation = (stage: RotationStage): MenuTask => ({
  id: 'rotate',
  label: stage === 'none' ? 'rotate the CA' : 'continue the CA rotation',
  description: 'replaces the CA and all certificates while the cluster keeps running',
  questions: stage === 'leaves-replaced' ? [finishing] : [],
  confirmation: stage === 'none' ? 'by the command' : 'here',
  command: ({ how }) => ['cert', 'rotate-ca', ...(how === 'finish' ? ['--finish'] : [])],
});

/** Proposes the name that `snapshot list` recognizes. */
const backupTask = ({ cluster }: Plan): MenuTask => ({
  id: 'backup',
  label: 'save a snapshot',
  description: "a backup of the whole store, which etcd's tools can read as well",
  questions: [createTextQuestion('file', 'File', snapshotName(cluster.name, new Date()), checkPathAbsent)],
  confirmation: 'here',
  command: (answers) => ['snapshot', 'save', pathAnswer(answers, 'file')],
});

export const recovery: MenuTask = {
  id: 'recover',
  label: 'repair the cluster',
  description: 'lost members, a full store, expired certificates; explains, then asks',
  questions: [],
  confirmation: 'by the command',
  command: () => ['recover'],
};

export interface TaskGroup {
  readonly label: string;
  readonly tasks: readonly MenuTask[];
}

export const statusTask = commandTask('show its status', 'members, leader, certificates', ['status']);
const doctorTask = commandTask('find problems', 'checks files, members and access, and says how to fix them', [
  'doctor',
]);
export const deployTask = commandTask('deploy the plan', 'shows the steps for the servers, then asks', ['deploy']);

const allMembers = '*';

const restartTask = ({ members }: Plan): MenuTask => ({
  id: 'restart',
  label: 'restart the members',
  description: 'one at a time, with the settings that they have',
  questions: [
    createChoiceQuestion('name', 'Which members?', [
      [allMembers, 'all', 'one at a time, the leader last'],
      ...members.map(({ name, host }): ChoiceRow => [name, name, host]),
    ]),
  ],
  skips: () => members.length === 1,
  confirmation: 'here',
  command: ({ name = allMembers }) => ['restart', ...(name === allMembers ? [] : [String(name)])],
});

const logsTask = commandTask('show their logs', 'the last lines of each member', ['logs']);

function runTasks(plan: Plan): readonly MenuTask[] {
  const restart = restartTask(plan);
  if (!runsLocally(plan)) return canDeployOverSsh(plan) ? [restart, logsTask] : [restart];
  const stop: MenuTask = { ...commandTask('stop the members', 'their data is kept', ['down']), confirmation: 'here' };
  return [startTask, restart, stop, logsTask];
}

export const startTask = commandTask('start the members', 'with the settings in the plan; they run in the background', [
  'up',
  '--detach',
]);

export const scheduleTask: MenuTask = {
  ...commandTask('schedule backups and renewal', 'installs a daily timer on this machine, or says what is missing', [
    'upkeep',
    '--install',
  ]),
  confirmation: 'here',
};

export const applyTask = commandTask('apply the plan', 'shows what differs from quorate.yaml, then asks', [
  'apply',
  '--live',
]);

/** The label of the group that also has the entry which shows how to connect. */
export const settingsGroup = 'connection and settings';

/** Returns the groups of tasks that apply to this cluster, in menu order. */
export const taskGroups = ({ plan, stage }: ExistingCluster): readonly TaskGroup[] => [
  { label: 'users', tasks: userTasks(plan) },
  { label: 'roles', tasks: roleTasks(plan) },
  {
    label: 'members',
    tasks: [
      commandTask('list the members', 'voters and learners', ['member', 'list']),
      ...memberTasks(plan),
      ...runTasks(plan),
    ],
  },
  {
    label: 'certificates',
    tasks: [
      commandTask('list the certificates', 'with their expiry dates', ['cert', 'list']),
      renewal,
      ...(runtimeFor(plan).layout.hasMemberFiles ? [rotation(stage)] : []),
    ],
  },
  { label: settingsGroup, tasks: [...settingTasks(plan), applyTask, ...(canDeployOverSsh(plan) ? [deployTask] : [])] },
  {
    label: 'backup and repair',
    tasks: [
      backupTask(plan),
      commandTask('list the backups', 'on this machine and on the servers', ['snapshot', 'list']),
      restoreTask([]),
      scheduleTask,
      doctorTask,
      recovery,
    ],
  },
];
