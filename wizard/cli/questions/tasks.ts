import { existsSync } from 'node:fs';
import { unseen } from '#pki';
import { permissionOf, rightsOf } from '../../access/rights.js';
import { rightsLines } from '../../access/words.js';
import type { Finding } from '../../finding.js';
import { withMember, withUser } from '../../plan/edit-text.js';
import { parsePlanText } from '../../plan/parse.js';
import { localPorts, type Plan, type Role, root } from '../../plan/plan.js';
import { printPlan } from '../../plan/print.js';
import { quoted } from '../../shown.js';
import type { Stage } from '../../workspace/rotation-stage.js';
import { refusalOf, rootExists } from './answers.js';
import { parseMemberLine } from './member-line.js';
import { type Answers, type ChoiceQuestion, type Question, type TextQuestion, textAnswer } from './question.js';

// Tasks on an existing cluster. Each one ends in a command that could be typed as well.

/** What the questions depend on. */
export interface Existing {
  readonly plan: Plan;
  /** Of the CA rotation. */
  readonly stage: Stage;
}

export interface Task {
  readonly id: string;
  readonly label: string;
  readonly description: string;
  /** Asked in this order. */
  readonly questions: readonly Question[];
  /** Who asks for confirmation: the wizard, or the command itself. None is needed for commands that only read. */
  readonly confirmation: 'here' | 'by the command' | 'not needed';
  /** The words of the command, after `quorate`. */
  readonly command: (answers: Answers) => readonly string[];
}

const text = (
  id: string,
  message: string,
  proposal: string,
  object: (value: string) => Finding | undefined,
): TextQuestion => ({ kind: 'text', id, message, default: proposal, check: async (value) => object(value) });

const choice = (
  id: string,
  message: string,
  choices: readonly (readonly [value: string, label: string, description: string])[],
): ChoiceQuestion => ({
  ...{ kind: 'choice', id, message, default: choices[0]?.[0] ?? '' },
  choices: choices.map(([value, label, description]) => ({ value, label, description })),
});

/** For paths that no file can have. */
function pathFinding(path: string): Finding | undefined {
  if (path === '') return { what: 'type the path of a file' };
  // Linux's PATH_MAX.
  if (path.length >= 4096) return { what: `a path has fewer than 4096 characters, this one has ${path.length}` };
  return path.search(unseen) < 0 ? undefined : { what: `${quoted(path)} contains an invisible character` };
}

const present = (path: string): Finding | undefined =>
  pathFinding(path) ?? (existsSync(path) ? undefined : { what: `${quoted(path)} does not exist` });

const absent = (path: string): Finding | undefined =>
  pathFinding(path) ??
  (existsSync(path) ? { what: `${quoted(path)} already exists`, hint: 'name a new file' } : undefined);

/** Why the plan would be refused with an addition to its text. */
const findingAfter = (plan: Plan, added: (text: string) => string): Finding | undefined =>
  refusalOf(() => {
    parsePlanText(added(printPlan(plan)), 'the plan');
  });

const grantsOf = ({ permissions }: Role): string =>
  rightsLines(rightsOf(permissions.map(permissionOf))).join(', ') || 'no permissions yet';

const roleQuestion = ({ access }: Plan): Question =>
  choice('role', 'Role', [
    ...access.roles.map((role) => [role.name, role.name, grantsOf(role)] as const),
    [root, root, 'everything, including users, roles and members'],
  ]);

function userTasks(plan: Plan): readonly Task[] {
  const users = plan.access.users.filter(({ name }) => name !== root);
  const nameFinding = (name: string): Finding | undefined =>
    name === root ? rootExists : findingAfter(plan, (text) => withUser(text, { name, roles: [root] }));
  const adding: Task = {
    id: 'new-user',
    label: 'add a user',
    description: 'with a role, and a client kit to hand over: certificate, key and settings',
    questions: [text('name', 'User name', 'ann', nameFinding), roleQuestion(plan)],
    confirmation: 'here',
    command: ({ name, role }) => ['user', 'add', String(name), '--role', String(role)],
  };
  const invitation: Task = {
    id: 'invite-user',
    label: 'invite a user',
    description: 'by a link, with which they make the key themselves; quorate portal has to run',
    questions: adding.questions,
    confirmation: 'here',
    command: ({ name, role }) => ['invite', String(name), '--role', String(role)],
  };
  const approval: Task = {
    id: 'approve-user',
    label: 'approve a certificate request',
    description: 'adds a user who keeps the key, and made the request with quorate user request',
    questions: [text('file', 'Request file', '', present), roleQuestion(plan)],
    confirmation: 'by the command',
    command: ({ file, role }) => ['user', 'approve', String(file), '--role', String(role)],
  };
  const removal: Task = {
    id: 'remove-user',
    label: 'remove a user',
    description: 'revokes certificates, deletes the user, and moves the kit to retired/',
    questions: [
      choice(
        'name',
        'User',
        users.map(({ name, roles }) => [name, name, roles.join(', ')]),
      ),
    ],
    confirmation: 'by the command',
    command: ({ name }) => ['user', 'remove', String(name)],
  };
  return users.length === 0 ? [adding, invitation, approval] : [adding, invitation, approval, removal];
}

function memberTasks(plan: Plan): readonly Task[] {
  const { cluster, members } = plan;
  const name = `m${members.length + 1}`;
  // etcd's own ports on other hosts.
  const proposal =
    cluster.run === 'local' ? `${name} 127.0.0.1:${localPorts(members.length).clientPort}` : `${name} ${name}`;
  const lineFinding = (line: string): Finding | undefined =>
    findingAfter(plan, (text) => withMember(text, { ...parseMemberLine(line), joins: true }));
  const adding: Task = {
    id: 'add-member',
    label: 'add a member',
    description: 'joins as a learner, and becomes a voter once it has caught up',
    questions: [text('member', 'Name and address', proposal, lineFinding)],
    confirmation: 'here',
    command: (answers) => ['member', 'add', ...textAnswer(answers, 'member').trim().split(/\s+/)],
  };
  const onOne = (verb: string, label: string, description: string): Task => ({
    ...{ id: `${verb}-member`, label, description, confirmation: 'by the command' },
    questions: [
      choice(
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
    onOne(
      'replace',
      'replace a broken member',
      'puts an empty one with new keys in its place; it copies the data of the others',
    ),
    onOne('remove', 'remove a member', 'if the others keep quorum without it'),
  ];
}

const renewal: Task = {
  id: 'renew',
  label: 'renew certificates',
  description: 'for the same keys; members on this machine reload them',
  questions: [
    choice('which', 'Certificates', [
      ['due', 'those that are due', 'from 30 days before they expire'],
      ['all', 'all', 'of members and users'],
    ]),
  ],
  confirmation: 'here',
  command: ({ which }) => ['cert', 'renew', ...(which === 'all' ? ['--all'] : [])],
};

const finishing = choice('how', 'The new CA signs, the old one is still trusted', [
  ['wait', 'show what is left to do', 'such as kits that have to be handed out again'],
  ['finish', 'stop trusting the old CA', 'its certificates are rejected from then on'],
]);

const rotation = (stage: Stage): Task => ({
  id: 'rotate',
  label: stage === 'none' ? 'rotate the CA' : 'continue the CA rotation',
  description: 'replaces the CA and all certificates while the cluster keeps running',
  questions: stage === 'leaves-replaced' ? [finishing] : [],
  confirmation: 'here',
  command: ({ how }) => ['cert', 'rotate-ca', ...(how === 'finish' ? ['--finish'] : [])],
});

const backup: Task = {
  id: 'backup',
  label: 'save a snapshot',
  description: "a backup of the whole store, which etcd's tools can read as well",
  questions: [text('file', 'File', 'backup.db', absent)],
  confirmation: 'here',
  command: (answers) => ['snapshot', 'save', textAnswer(answers, 'file')],
};

const restoration: Task = {
  id: 'restore',
  label: 'restore a snapshot',
  description: 'stop the members and move data/ away first: nothing is overwritten',
  questions: [text('file', 'Snapshot file', '', present)],
  confirmation: 'here',
  command: (answers) => ['snapshot', 'restore', textAnswer(answers, 'file')],
};

/** Runs a command that only reads. */
const reading = (id: string, label: string, description: string): Task => ({
  ...{ id, label, description, questions: [], confirmation: 'not needed' },
  command: () => [id],
});

/** In the order of the menu. */
export const tasksOf = ({ plan, stage }: Existing): readonly Task[] => [
  reading('status', 'show its status', 'members, leader, certificates'),
  ...userTasks(plan),
  ...memberTasks(plan),
  ...[renewal, rotation(stage), backup],
  ...(plan.cluster.run === 'local' ? [restoration] : []),
  reading('doctor', 'find problems', 'checks files, members and access, and says how to fix them'),
];
