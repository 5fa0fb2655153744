import {
  type Answers,
  createChoiceQuestion,
  createTextQuestion,
  type Question,
  textAnswer,
} from '../../cli/prompts/question.js';
import { grantsOf, prefixQuestion, roleQuestion } from '../../cli/prompts/role-questions.js';
import type { Finding } from '../../errors/finding.js';
import { withRole, withUser } from '../../plan/edit-text.js';
import { type Plan, rootUserAndRole } from '../../plan/plan.js';
import { rolePresets } from '../../plan/presets.js';
import { expiryRule, parseDuration } from '../../plan/until.js';
import { rootExistsFinding } from './answers.js';
import { checkPathExists, type MenuTask, pathAnswer, validatePlanEdit } from './task.js';

// The wizard's tasks for users and roles.

export function userTasks(plan: Plan): readonly MenuTask[] {
  const users = plan.access.users.filter(({ name }) => name !== rootUserAndRole);
  const nameFinding = (name: string): Finding | undefined =>
    name === rootUserAndRole
      ? rootExistsFinding
      : validatePlanEdit(plan, (text) => withUser(text, { name, roles: [rootUserAndRole] }));
  const adding: MenuTask = {
    id: 'new-user',
    label: 'add a user',
    description: 'with a role, and a client kit to hand over: certificate, key and settings',
    questions: [createTextQuestion('name', 'User name', 'ann', nameFinding), roleQuestion(plan)],
    confirmation: 'here',
    command: ({ name, role }) => ['user', 'add', String(name), '--role', String(role)],
  };
  const invitation: MenuTask = {
    id: 'invite-user',
    label: 'invite a user',
    description: 'with a link; the key is generated on their machine',
    // The command asks for the role, and can create one.
    questions: adding.questions.slice(0, 1),
    confirmation: 'here',
    command: ({ name }) => ['invite', String(name)],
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
    questions: [
      createChoiceQuestion(
        'name',
        'User',
        users.map(({ name, roles }) => [name, name, roles.join(', ')]),
      ),
    ],
    confirmation: 'by the command',
    command: ({ name }) => ['user', 'remove', String(name)],
  };
  return users.length === 0 ? [invitation, adding, approval] : [invitation, adding, approval, removal];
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
  const untilFinding = (until: string) =>
    until === 'never' || !Number.isNaN(parseDuration(until)) ? undefined : expiryRule(until);
  const granting: MenuTask = {
    id: 'grant-role',
    label: 'give a user a role',
    description: 'permanently, or until a date',
    questions: [
      createChoiceQuestion(
        'name',
        'User',
        users.map(({ name, roles }) => [name, name, roles.join(', ')]),
      ),
      roleQuestion(plan),
      createTextQuestion('until', 'Ends (a date, a duration such as 30d, or never)', 'never', untilFinding),
    ],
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
    // A user name has no spaces.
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
