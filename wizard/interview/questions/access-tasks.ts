import { additionDialogue, endDateQuestion, invitationDialogue } from '../../cli/prompts/new-user.js';
import {
  type Answers,
  createChoiceQuestion,
  createTextQuestion,
  type Question,
  textAnswer,
} from '../../cli/prompts/question.js';
import { grantsOf, prefixQuestion, roleQuestion } from '../../cli/prompts/role-questions.js';
import { withRole } from '../../plan/edit-text.js';
import { type Plan, rootUserAndRole, type User } from '../../plan/plan.js';
import { rolePresets } from '../../plan/presets.js';
import { checkPathExists, type MenuTask, pathAnswer, validatePlanEdit } from './task.js';

// The wizard's tasks for users and roles.

export const additionTask = (plan: Plan): MenuTask => ({
  id: 'new-user',
  label: 'add a user',
  description: 'with a client kit to hand over: certificate, key and settings',
  ...additionDialogue(plan),
});

const userQuestion = (users: readonly User[]): Question =>
  createChoiceQuestion(
    'name',
    'User',
    users.map(({ name, roles }) => [name, name, roles.join(', ')]),
  );

function prefixTasks(users: readonly User[]): readonly MenuTask[] {
  const questions = [userQuestion(users), accessQuestion, prefixQuestion];
  const common = { description: "no other user's access changes", confirmation: 'here' } as const;
  const wordsOf = (verb: string, answers: Answers): string[] => [
    'user',
    verb,
    textAnswer(answers, 'name'),
    ...permissionWords(answers),
  ];
  return [
    {
      id: 'grant-prefix',
      label: 'give a user a prefix',
      ...common,
      questions: [...questions, endDateQuestion('until')],
      command: (answers) => [...wordsOf('grant', answers), `--until=${answers.until}`],
    },
    {
      id: 'revoke-prefix',
      label: 'revoke a prefix from a user',
      ...common,
      questions,
      command: (answers) => wordsOf('revoke', answers),
    },
  ];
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
  return users.length === 0
    ? [invitation, adding, approval]
    : [invitation, adding, approval, ...prefixTasks(users), removal];
}

const accessQuestion = createChoiceQuestion('access', 'Access', [
  ['readwrite', 'read and write', 'the usual choice for an application'],
  ['read', 'read', 'including watches'],
  ['write', 'write', 'without seeing the values'],
]);

const permissionWords = (answers: Answers): string[] => [
  `--${textAnswer(answers, 'access')}=${textAnswer(answers, 'prefix')}`,
];

function grantTasks(plan: Plan): readonly MenuTask[] {
  const users = plan.access.users.filter(({ name }) => name !== rootUserAndRole);
  const grants = users.flatMap(({ name, roles }) =>
    roles.map((role) => [`${name} ${role}`, `${name}: ${role}`, ''] as const),
  );
  const granting: MenuTask = {
    id: 'grant-role',
    label: 'give a user a role',
    description: 'permanently, or until a date',
    questions: [userQuestion(users), roleQuestion(plan), endDateQuestion('until')],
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
    // The answer is "USER ROLE". Split it at the first space, since a user name has none.
    command: (answers) => ['user', 'revoke', ...textAnswer(answers, 'grant').split(/ (.*)/s, 2)],
  };
  return [...(users.length === 0 ? [] : [granting]), ...(grants.length === 0 ? [] : [revoking])];
}

export function roleTasks(plan: Plan): readonly MenuTask[] {
  const { roles } = plan.access;
  const nameQuestion = (proposal: string) =>
    createTextQuestion('name', 'Role name', proposal, (name) =>
      validatePlanEdit(plan, (source) => withRole(source, { name, permissions: [] })),
    );
  const existing = createChoiceQuestion(
    'name',
    'Role',
    roles.map((role) => [role.name, role.name, grantsOf(role)]),
  );
  const task = (
    id: string,
    label: string,
    description: string,
    questions: readonly Question[],
    more: (answers: Answers) => string[],
  ): MenuTask => ({
    id: `role-${id}`,
    label,
    description,
    questions,
    confirmation: 'here',
    command: (answers) => ['role', id.replace(/-.*/, ''), textAnswer(answers, 'name'), ...more(answers)],
  });
  const preset = createChoiceQuestion(
    'preset',
    'For',
    Object.entries(rolePresets).map(([name, { summary }]) => [name, name, summary]),
  );
  const changes = [
    task(
      'grant',
      'add a permission to a role',
      'for every user with the role',
      [existing, accessQuestion, prefixQuestion],
      permissionWords,
    ),
    task(
      'revoke',
      'revoke a permission from a role',
      'for every user with the role',
      [existing, accessQuestion, prefixQuestion],
      permissionWords,
    ),
    task('remove', 'remove a role', 'only if no user has it', [existing], () => []),
  ];
  return [
    task(
      'add',
      'add a role',
      'for the keys with a prefix',
      [nameQuestion('shop'), accessQuestion, prefixQuestion],
      permissionWords,
    ),
    task(
      'add-preset',
      'add a role from a preset',
      'read-only, or for Patroni, CoreDNS or Traefik',
      [preset, nameQuestion('reader')],
      (answers) => ['--preset', textAnswer(answers, 'preset')],
    ),
    ...grantTasks(plan),
    ...(roles.length === 0 ? [] : changes),
  ];
}
