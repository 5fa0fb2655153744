// Turns the answers about new users into `user add` and `invite` commands.

import { type Plan, rootUserAndRole } from '../../../plan/plan.ts';
import { noEndDate } from '../../../plan/until.ts';
import type { Dialogue } from './dialogue.ts';
import { listAnswer } from './list-question.ts';
import { answeredUsers, checkNewNames, type NewUsers, namesQuestion, newAccessQuestions } from './new-users.ts';
import { permissionWords } from './permission-questions.ts';
import { type Answers, type ChoiceRow, createTextQuestion, textAnswer, withDefaultAnswer } from './question.ts';

/** The prefix of the questions' ids. */
const id = 'user';

/** The options of `user add` and `invite` that the answers stand for. */
export interface AnsweredOptions {
  readonly role?: string[];
  readonly read?: string[];
  readonly write?: string[];
  readonly readwrite?: string[];
  readonly for?: string;
  readonly until?: string;
}

function optionsOf({ application, heldRole, permissions, roleName, until }: NewUsers): AnsweredOptions {
  const role = heldRole ?? roleName;
  const prefixes: Partial<Record<'read' | 'write' | 'readwrite', string[]>> = {};
  for (const { access, prefix } of permissions) prefixes[access] = [...(prefixes[access] ?? []), prefix];
  return {
    ...(role === undefined ? prefixes : { role: [role] }),
    ...(application && { for: application }),
    ...(until && { until }),
  };
}

const optionWords = (options: AnsweredOptions): readonly string[] =>
  Object.entries(options).flatMap(([option, values]) => [values].flat().map((value) => `--${option}=${value}`));

export const additionDialogue = (plan: Plan): Dialogue => ({
  questions: [namesQuestion(id, () => plan)],
  followUps: (answers) =>
    newAccessQuestions(answers, {
      id,
      names: listAnswer(answers, `${id}Names`),
      roles: plan.access.roles,
      offersApplications: true,
    }),
  confirmation: 'here',
  preparation(answers) {
    const { roleName, permissions } = answeredUsers(answers, id);
    return roleName === undefined ? undefined : ['role', 'add', roleName, ...permissionWords(permissions)];
  },
  command(answers) {
    const users = answeredUsers(answers, id);
    return ['user', 'add', ...users.names, ...optionWords(optionsOf(users))];
  },
});

const endDateOf = ({ access }: Plan, name: string): string | undefined =>
  Object.values(access.users.find((user) => user.name === name)?.until ?? {})[0];

const unchanged: ChoiceRow = ['same', 'as before', 'a new link; other permissions only until the user has joined'];

/**
 * Converts the answers to options of `invite`. It adds `--until never` where needed, because a user who is invited
 * again would otherwise keep their end date.
 */
export function invitationOptions(plan: Plan, answers: Answers): AnsweredOptions {
  if (answers[`${id}Access`] === unchanged[0]) return {};
  const name = textAnswer(answers, 'name');
  const options = optionsOf(answeredUsers(answers, id, [name]));
  return endDateOf(plan, name) === undefined ? options : { until: noEndDate, ...options };
}

export function invitationDialogue(plan: Plan): Dialogue {
  const { users, roles } = plan.access;
  const isKnown = (name: string): boolean => name !== rootUserAndRole && users.some((user) => user.name === name);
  // Enter must not select an existing user.
  const example = isKnown('ann') ? '' : 'ann';
  return {
    questions: [
      createTextQuestion('name', 'User name', example, (name) =>
        isKnown(name) ? undefined : checkNewNames(plan, [name]),
      ),
    ],
    followUps(answers) {
      const name = textAnswer(answers, 'name');
      const options = { id, names: [name], roles, offersApplications: false };
      const questions = newAccessQuestions(answers, { ...options, unchanged: isKnown(name) ? unchanged : undefined });
      return questions.map((each) =>
        each.id === `${id}Until` ? withDefaultAnswer(each, endDateOf(plan, name)) : each,
      );
    },
    confirmation: 'here',
    command: (answers) => ['invite', textAnswer(answers, 'name'), ...optionWords(invitationOptions(plan, answers))],
  };
}
