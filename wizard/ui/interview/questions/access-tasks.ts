import { type Plan, rootUserAndRole, type User } from '../../../plan/plan.ts';
import { rolePresets } from '../../../plan/presets.ts';
import { userNameRule } from '../../../plan/rules.ts';
import { formatEndDate, grantExpiry } from '../../../plan/until.ts';
import { checkNewRoleName, endDateQuestion } from '../../cli/prompts/new-users.ts';
import {
  answeredPermissions,
  permissionChoices,
  permissionQuestions,
  permissionWords,
} from '../../cli/prompts/permission-questions.ts';
import {
  type Answers,
  type ChoiceRow,
  createChoiceQuestion,
  createTextQuestion,
  type Question,
  textAnswer,
  withDefaultAnswer,
} from '../../cli/prompts/question.ts';
import { grantsOf, roleQuestion } from '../../cli/prompts/role-questions.ts';
import { additionDialogue, invitationDialogue } from '../../cli/prompts/user-dialogues.ts';
import { checkPathAbsent, checkPathExists, commandTask, type MenuTask, pathAnswer } from './task.ts';

// The wizard's tasks for users and roles.

export const additionTask = (plan: Plan): MenuTask => ({
  id: 'new-user',
  label: 'add users',
  description: 'with their role, and a client kit each: certificate, key and settings',
  ...additionDialogue(plan),
});

const userQuestion = (users: readonly User[]): Question =>
  createChoiceQuestion(
    'name',
    'User',
    users.map(({ name, roles }) => [name, name, roles.join(', ')]),
  );

const series = { id: 'permission', firstId: 'access' };

/** The questions for any number of permissions, which follow those of a task. */
const permissionFollowUps = (answers: Answers, message: string): readonly Question[] => [
  createChoiceQuestion(series.firstId, message, permissionChoices),
  ...permissionQuestions(answers, series),
];

const permissionOptions = (answers: Answers): readonly string[] =>
  permissionWords(answeredPermissions(answers, series));

/** Creates a task that gives or revokes permissions, as in `user grant NAME --read=PREFIX`. */
const permissionTask = (
  words: readonly [noun: string, verb: string],
  label: string,
  description: string,
  subject: Question,
): MenuTask => ({
  id: words.join('-'),
  label,
  description,
  questions: [subject],
  followUps: (answers) =>
    permissionFollowUps(answers, words[1] === 'revoke' ? 'Which permission?' : 'What may they do?'),
  confirmation: 'here',
  command: (answers) => [...words, textAnswer(answers, 'name'), ...permissionOptions(answers)],
});

function prefixTasks(users: readonly User[]): readonly MenuTask[] {
  const description = "no other user's access changes";
  const granting = permissionTask(['user', 'grant'], 'give a user more access', description, userQuestion(users));
  return [
    {
      ...granting,
      followUps: (answers) => [...(granting.followUps?.(answers) ?? []), endDateQuestion('until', 'this permission')],
      command: (answers) => [...granting.command(answers), `--until=${answers.until}`],
    },
    permissionTask(
      ['user', 'revoke'],
      'revoke a permission from a user',
      'if a shared role gives it, they leave that role, and keep the rest in a role of their own',
      userQuestion(users),
    ),
  ];
}

/** The tasks that copy a user's access or kit. */
function copyingTasks(users: readonly User[]): readonly MenuTask[] {
  const colleague: MenuTask = {
    id: 'copy-user',
    label: 'add a user with the same access',
    description: 'copies the roles and end dates of an existing user',
    questions: [userQuestion(users), createTextQuestion('colleague', 'Name of the new user', '', userNameRule)],
    confirmation: 'here',
    command: (answers) => ['user', 'add', textAnswer(answers, 'colleague'), '--like', textAnswer(answers, 'name')],
  };
  const withKits = users.filter(({ key }) => key === undefined || key === 'elsewhere');
  const exporting: MenuTask = {
    id: 'export-user',
    label: "export a user's kit",
    description: 'as .tar.gz or .zip, or encrypted as .kit',
    questions: [userQuestion(withKits)],
    followUps: () => [
      createTextQuestion('file', 'File (empty: a .tar.gz in DIR/exports)', '', (path) =>
        path === '' ? undefined : checkPathAbsent(path),
      ),
    ],
    confirmation: 'not needed',
    command: (answers) => [
      'user',
      'export',
      textAnswer(answers, 'name'),
      ...(textAnswer(answers, 'file') === '' ? [] : ['--out', pathAnswer(answers, 'file')]),
    ],
  };
  return withKits.length === 0 ? [colleague] : [colleague, exporting];
}

/** Splits the answer "USER ROLE" at the first space, since a user name has none. */
const grantWords = (answers: Answers): readonly string[] => textAnswer(answers, 'grant').split(/ (.*)/s, 2);

function endDateTasks(users: readonly User[]): readonly MenuTask[] {
  const endDates = new Map<string, string | undefined>(
    users.flatMap((user) => user.roles.map((role) => [`${user.name} ${role}`, grantExpiry(user, role)] as const)),
  );
  const choices = [...endDates].map(
    ([grant, until]): ChoiceRow => [
      grant,
      grant.replace(' ', ': '),
      until === undefined ? 'no end date' : `until ${formatEndDate(until)}`,
    ],
  );
  const changing: MenuTask = {
    id: 'change-end-date',
    label: 'change an end date',
    description: "extends or shortens a user's role, or makes it permanent",
    questions: [createChoiceQuestion('grant', 'User and role', choices)],
    followUps(answers) {
      const grant = textAnswer(answers, 'grant');
      // Enter must neither make a role permanent, nor give it the date that was typed for another.
      return [withDefaultAnswer(endDateQuestion(`until ${grant}`, 'this role'), endDates.get(grant))];
    },
    confirmation: 'here',
    command: (answers) => ['user', 'grant', ...grantWords(answers), `--until=${answers[`until ${answers.grant}`]}`],
  };
  return choices.length === 0 ? [] : [changing];
}

export function userTasks(plan: Plan): readonly MenuTask[] {
  const users = plan.access.users.filter(({ name }) => name !== rootUserAndRole);
  const adding = additionTask(plan);
  const invitation: MenuTask = {
    id: 'invite-user',
    label: 'invite a user',
    description: 'with a link; the key is generated on their machine',
    ...invitationDialogue(plan),
  };
  const approval: MenuTask = {
    id: 'approve-user',
    label: 'approve a certificate request',
    description: 'adds a user who generated their own key with quorate user request',
    questions: [createTextQuestion('file', 'Request file', '', checkPathExists), roleQuestion(plan)],
    confirmation: 'by the command',
    command: (answers) => ['user', 'approve', pathAnswer(answers, 'file'), '--role', String(answers.role)],
  };
  const removal: MenuTask = {
    id: 'remove-user',
    label: 'remove a user',
    description: 'revokes certificates, deletes the user, and moves the kit to retired/',
    questions: [userQuestion(users)],
    confirmation: 'by the command',
    command: ({ name }) => ['user', 'remove', String(name)],
  };
  const listing = commandTask('list the users', 'with their roles', ['user', 'list']);
  const showing: MenuTask = {
    id: 'show-user',
    label: 'show a user',
    description: 'their roles, permissions and certificates',
    questions: [userQuestion(users)],
    confirmation: 'not needed',
    command: ({ name }) => ['user', 'show', String(name)],
  };
  const fromFile: MenuTask = {
    id: 'import-users',
    label: 'add the users of a spreadsheet',
    description: 'from a CSV file with the columns name, role and until',
    questions: [createTextQuestion('file', 'CSV file', '', checkPathExists)],
    confirmation: 'here',
    command: (answers) => ['user', 'add', '--from', pathAnswer(answers, 'file')],
  };
  const forAnyCluster = [adding, invitation, approval, listing];
  if (users.length === 0) return [...forAnyCluster, fromFile];
  return [
    ...forAnyCluster,
    showing,
    ...prefixTasks(users),
    ...grantTasks(plan),
    ...endDateTasks(users),
    resetTask(users),
    removal,
    fromFile,
    ...copyingTasks(users),
  ];
}

const resetTask = (users: readonly User[]): MenuTask => ({
  id: 'reset-user',
  label: 'replace a lost or leaked kit',
  description: "revokes the user's certificates and password, and gives a new kit or invitation",
  questions: [userQuestion(users)],
  confirmation: 'by the command',
  command: ({ name }) => ['user', 'reset', String(name)],
});

function grantTasks(plan: Plan): readonly MenuTask[] {
  const users = plan.access.users.filter(({ name }) => name !== rootUserAndRole);
  const grants = users.flatMap(({ name, roles }) =>
    roles.map((role) => [`${name} ${role}`, `${name}: ${role}`, ''] as const),
  );
  const granting: MenuTask = {
    id: 'grant-role',
    label: 'give a user a role',
    description: 'permanently, or until a date',
    questions: [userQuestion(users), roleQuestion(plan), endDateQuestion('until', 'this role')],
    confirmation: 'here',
    command: ({ name, role, until }) => [
      'user',
      'grant',
      String(name),
      String(role),
      ...(until === 'never' ? [] : ['--until', String(until)]),
    ],
  };
  const revoking: MenuTask = {
    id: 'revoke-role',
    label: 'revoke a role from a user',
    description: 'the user keeps their certificates and other roles',
    questions: [createChoiceQuestion('grant', 'User and role', grants)],
    confirmation: 'here',
    command: (answers) => ['user', 'revoke', ...grantWords(answers)],
  };
  return grants.length === 0 ? [granting] : [granting, revoking];
}

export function roleTasks(plan: Plan): readonly MenuTask[] {
  const { roles } = plan.access;
  const nameQuestion = (proposal: string): Question =>
    createTextQuestion('name', 'Name of the role:', proposal, (name) => checkNewRoleName(roles, name));
  const existing = createChoiceQuestion(
    'name',
    'Role',
    roles.map((role) => [role.name, role.name, grantsOf(role)]),
  );
  const preset = createChoiceQuestion(
    'preset',
    'For',
    Object.entries(rolePresets).map(([name, { summary }]) => [name, name, summary]),
  );
  const fromPreset: MenuTask = {
    id: 'role-add-preset',
    label: 'add a role from a preset',
    description: 'read-only, or for Patroni, CoreDNS or Traefik',
    questions: [preset],
    followUps: (answers) => [nameQuestion(textAnswer(answers, 'preset'))],
    confirmation: 'here',
    command: (answers) => ['role', 'add', textAnswer(answers, 'name'), '--preset', textAnswer(answers, 'preset')],
  };
  const removal: MenuTask = {
    id: 'role-remove',
    label: 'remove a role',
    description: 'only if no user has it',
    questions: [existing],
    confirmation: 'here',
    command: (answers) => ['role', 'remove', textAnswer(answers, 'name')],
  };
  const changes = [
    permissionTask(['role', 'grant'], 'add a permission to a role', 'for every user with the role', existing),
    permissionTask(['role', 'revoke'], 'revoke a permission from a role', 'for every user with the role', existing),
    removal,
  ];
  return [
    commandTask('list the roles', 'with their permissions and users', ['role', 'list']),
    permissionTask(['role', 'add'], 'add a role', 'with one or more permissions', nameQuestion('')),
    fromPreset,
    ...(roles.length === 0 ? [] : changes),
  ];
}
