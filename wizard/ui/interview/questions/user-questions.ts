// The questions about a new cluster's application, users and roles.

import { validatePassword } from '../../../dir/passwords.ts';
import { applicationNames, applications } from '../../../plan/applications.ts';
import { answeredUsers, applicationChoices, namesQuestion, newAccessQuestions } from '../../cli/prompts/new-users.ts';
import { type Answers, assumed, createChoiceQuestion, type Question } from '../../cli/prompts/question.ts';
import { planFromAnswers } from './answers.ts';
import { accessOf, deletedAnswer, exampleUser, groupIds, namesId } from './user-groups.ts';

const purposeQuestion = createChoiceQuestion('purpose', 'What will use it?', [
  [exampleUser, 'my own applications', 'the example user app reads and writes /app/, unless you add your own users'],
  ...applicationChoices,
]);

/** The default answers for the application's user, by the end of their ids. */
function usualAnswers(purpose: string): Answers {
  const application = applicationNames.find((name) => name === purpose);
  if (application === undefined) return { Names: exampleUser };
  const common = { Names: applications[application].user, Access: 'application', Application: application };
  return application === 'http' ? { ...common, Prefixes1: '/app/', OwnRole: application } : common;
}

/** The answers without those of this group and all later ones. */
const answersBefore = (answers: Answers, id: string): Answers => ({
  ...answers,
  [namesId(id)]: '',
  ...(id === answers.purpose && { users1Names: '' }),
});

function groupNamesQuestion(answers: Answers, id: string): Question {
  const question = namesQuestion(id, () => planFromAnswers(answersBefore(answers, id)).plan);
  return {
    ...question,
    assumed: true,
    check: async (value) => (value === '' || value === deletedAnswer ? undefined : question.check(value)),
  };
}

function passwordQuestions(answers: Answers, id: string): readonly Question[] {
  const { names, application } = answeredUsers(answers, id);
  if (application !== undefined && applications[application].usesGateway) return [];
  const password: Question = {
    kind: 'yes-no',
    id: `${id}Password`,
    message: 'Allow signing in with a password, besides the certificate?',
    default: false,
    assumed: true,
  };
  const secret: Question = {
    kind: 'secret',
    id: `${id}Secret`,
    message: `Password of ${names[0]} (Enter generates one)`,
    default: '',
    check: async (value) => (value === '' ? undefined : validatePassword(value)),
  };
  // Several users must not share a password, so theirs are generated.
  return answers[password.id] === true && names.length === 1 ? [password, secret] : [password];
}

function groupQuestions(answers: Answers, id: string): readonly Question[] {
  const names = groupNamesQuestion(answers, id);
  if ([undefined, '', deletedAnswer].includes(answers[names.id] as string | undefined)) return [names];
  const access = newAccessQuestions(answers, {
    id,
    names: answeredUsers(answers, id).names,
    roles: accessOf(answersBefore(answers, id)).roles,
    offersApplications: true,
  });
  return [names, ...access, ...passwordQuestions(answers, id)];
}

/** Nothing is asked about the application's user, unless it is changed under the summary. */
function applicationQuestions(answers: Answers, id: string): readonly Question[] {
  const usual = usualAnswers(id);
  return groupQuestions(answers, id).map((question) => {
    const proposal = usual[question.id.slice(id.length)] ?? question.default;
    return assumed({ ...question, default: proposal } as Question, question.kind !== 'secret');
  });
}

export function* accessQuestions(answers: Answers): Generator<Question> {
  yield assumed(purposeQuestion, answers.run === 'local');
  for (const [at, id] of groupIds(answers).entries())
    yield* at === 0 ? applicationQuestions(answers, id) : groupQuestions(answers, id);
}
