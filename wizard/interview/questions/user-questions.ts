// The questions about a new cluster's application, users and roles.

import { type Answers, assumed, createChoiceQuestion, type Question } from '../../cli/prompts/question.js';
import { applicationNames, applications } from '../../plan/applications.js';
import { rootUserAndRole } from '../../plan/plan.js';
import { rolePresets } from '../../plan/presets.js';
import { validatePassword } from '../../workspace/passwords.js';
import {
  accessOf,
  answeredUsers,
  existingRolePrefix,
  noUserAnswer,
  planQuestion,
  rootExistsFinding,
} from './answers.js';

const ownApplications = 'app';

const purposeQuestion = createChoiceQuestion('purpose', 'What will use it?', [
  [ownApplications, 'my own applications', 'a user app, who reads and writes the keys below /app/'],
  ...applicationNames.map(
    (name) =>
      [
        name,
        applications[name].title,
        `a user for ${rolePresets[name]?.summary ?? 'the API server, and the settings for kubeadm'}`,
      ] as const,
  ),
]);

/** The id of the question that adds a user. */
export const nextUserId = (answers: Answers): string => `user${answeredUsers(answers).length + 1}Name`;

/** Whether it is the user that the purpose stands for, whose answers are assumed. */
const isDefaultUser = ({ purpose }: Answers, index: number): boolean => index === 1 && purpose === ownApplications;

function userName(answers: Answers, index: number): Question {
  const [message, proposal] = isDefaultUser(answers, index)
    ? ["The application's user", 'app']
    : ['Another user', noUserAnswer];
  const question = planQuestion(answers, `user${index}Name`, `${message} (${noUserAnswer} for none)`, proposal);
  return {
    ...question,
    assumed: true,
    check: async (value) => {
      if (value === rootUserAndRole) return rootExistsFinding;
      return value === noUserAnswer ? undefined : question.check(value);
    },
  };
}

const userAccess = (answers: Answers, name: string, index: number): Question =>
  createChoiceQuestion(`user${index}Access`, `Permissions of ${name}`, [
    ['readwrite', 'read and write', 'a new role for the keys under a prefix, which you enter next'],
    ['read', 'read', 'a new role for the keys under a prefix, which you enter next'],
    ...accessOf(answers, answeredUsers(answers).slice(0, index - 1)).roles.map(
      (role) => [existingRolePrefix + role.name, `the role ${role.name}`, 'shared with its other users'] as const,
    ),
    [rootUserAndRole, 'everything', 'as root: every key, users, roles and members'],
  ]);

function userQuestions(answers: Answers, name: string, index: number): Question[] {
  const prefix = planQuestion(answers, `user${index}Prefix`, `Key prefix of ${name}`, `/${name}/`);
  const password: Question = {
    kind: 'yes-no',
    id: `user${index}Password`,
    message: `Allow ${name} to sign in with a password, besides its certificate?`,
    default: false,
  };
  const secret: Question = {
    kind: 'secret',
    id: `user${index}Secret`,
    message: `Password of ${name} (Enter generates one)`,
    default: '',
    check: async (value) => (value === '' ? undefined : validatePassword(value)),
  };
  const access = answers[`user${index}Access`];
  const role = [userAccess(answers, name, index), ...(access === 'read' || access === 'readwrite' ? [prefix] : [])];
  return [
    ...role.map((question) => assumed(question, isDefaultUser(answers, index))),
    assumed(password),
    ...(answers[password.id] === true ? [secret] : []),
  ];
}

export function accessQuestions(answers: Answers): Question[] {
  const users = answeredUsers(answers);
  return [
    assumed(purposeQuestion, answers.run === 'local'),
    ...users.flatMap(({ name }, at) => [userName(answers, at + 1), ...userQuestions(answers, name, at + 1)]),
    userName(answers, users.length + 1),
  ];
}
