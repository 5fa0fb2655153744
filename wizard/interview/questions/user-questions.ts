// The questions about a new cluster's application, users and roles.

import { newAccessQuestions, rootExistsFinding } from '../../cli/prompts/new-user.js';
import { type Answers, assumed, createChoiceQuestion, type Question } from '../../cli/prompts/question.js';
import { validatePassword } from '../../dir/passwords.js';
import { applications, knownApplications } from '../../plan/applications.js';
import { rootUserAndRole } from '../../plan/plan.js';
import { rolePresets } from '../../plan/presets.js';
import { accessOf, answeredUsers, isDefaultUser, noUserAnswer, planQuestion } from './answers.js';

const ownApplications = 'app';

const purposeQuestion = createChoiceQuestion('purpose', 'What will use it?', [
  [ownApplications, 'my own applications', 'a user app, who reads and writes the keys below /app/'],
  ...knownApplications.map(
    (name) =>
      [
        name,
        applications[name].title,
        `a user for ${rolePresets[name]?.summary ?? 'the API server, and the settings for kubeadm'}`,
      ] as const,
  ),
  ['http', 'an HTTP client', 'a user http for the keys below /app/, with a password and a gateway certificate'],
]);

/** The id of the question that adds a user. */
export const nextUserId = (answers: Answers): string => `user${answeredUsers(answers).length + 1}Name`;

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

function userQuestions(answers: Answers, name: string, index: number): Question[] {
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
  const { roles } = accessOf(answers, answeredUsers(answers).slice(0, index - 1));
  const access = newAccessQuestions(answers, { id: `user${index}`, name, roles });
  return [
    ...access.map((question) => assumed(question, isDefaultUser(answers, index))),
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
