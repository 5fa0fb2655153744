// What the set-up, the menu and `quorate invite` ask about a new user: name, access and end date.

import { WizardError } from '../../errors/errors.js';
import type { Finding } from '../../errors/finding.js';
import { applications, knownApplications } from '../../plan/applications.js';
import { parsePlan } from '../../plan/parse.js';
import { type Plan, type Role, rootUserAndRole } from '../../plan/plan.js';
import { rolePresets } from '../../plan/presets.js';
import { expiryRule, noEndDate, parseDuration, parseExpiry } from '../../plan/until.js';
import type { Dialogue } from './dialogue.js';
import { type Answers, createChoiceQuestion, createTextQuestion, type Question, textAnswer } from './question.js';
import { grantsOf, prefixQuestion } from './role-questions.js';

export const rootExistsFinding: Finding = { what: 'user root exists in every cluster', hint: 'its kit is users/root' };

/** The prefix of an access answer that selects an existing role, as in `role app-writer`. */
export const existingRolePrefix = 'role ';
const applicationPrefix = 'for ';
const sameAccess = 'same';

type ChoiceRow = readonly [value: string, label: string, description: string];

function endDateFinding(until: string): Finding | undefined {
  if (until === noEndDate || parseDuration(until) > 0) return undefined;
  return expiryRule(until) ?? (parseExpiry(until) > Date.now() ? undefined : { what: `${until} is in the past` });
}

export const endDateQuestion = (id: string, message = 'End date', proposal = noEndDate): Question =>
  createTextQuestion(id, `${message}, such as 2030-01-31 or 30d`, proposal, endDateFinding);

interface AccessQuestionOptions {
  /** The prefix of the question ids, to which Access, Prefix and Until are appended. */
  readonly id: string;
  readonly name: string;
  readonly roles: readonly Role[];
  /** The proposed end date. */
  readonly until?: string | undefined;
  /** Extra choices to list first. Those in `last` follow the usual choices. */
  readonly first?: readonly ChoiceRow[];
  readonly last?: readonly ChoiceRow[];
}

export function newAccessQuestions(answers: Answers, options: AccessQuestionOptions): readonly Question[] {
  const { id, name, roles, until = noEndDate, first = [], last = [] } = options;
  const access = createChoiceQuestion(`${id}Access`, `Permissions of ${name}`, [
    ...first,
    ['readwrite', 'read and write', 'a new role for the keys under a prefix, which you enter next'],
    ['read', 'read', 'a new role for the keys under a prefix, which you enter next'],
    ...roles.map((role): ChoiceRow => [existingRolePrefix + role.name, `the role ${role.name}`, grantsOf(role)]),
    [rootUserAndRole, 'everything', 'as root: every key, users, roles and members'],
    ...last,
  ]);
  const chosen = answers[access.id];
  if (chosen === sameAccess) return [access];
  const prefix = { ...prefixQuestion, id: `${id}Prefix`, message: `Key prefix of ${name}`, default: `/${name}/` };
  const hasPrefix = chosen === 'read' || chosen === 'readwrite';
  return [access, ...(hasPrefix ? [prefix] : []), endDateQuestion(`${id}Until`, `End date for ${name}`, until)];
}

function newNameFinding(plan: Plan, name: string): Finding | undefined {
  if (name === rootUserAndRole) return rootExistsFinding;
  const users = [...plan.access.users, { name }];
  try {
    parsePlan({ ...plan, access: { ...plan.access, users } }, 'the plan');
    return undefined;
  } catch (error) {
    if (!(error instanceof WizardError)) throw error;
    return error.findings.find(({ severity }) => severity === 'error') ?? { what: error.message };
  }
}

/** The options of `user add` and `invite` that the answers stand for. */
export interface AnsweredOptions {
  readonly role?: string[];
  readonly read?: string[];
  readonly readwrite?: string[];
  readonly for?: string;
  readonly until?: string;
}

export function answeredOptions(answers: Answers): AnsweredOptions {
  const access = textAnswer(answers, 'userAccess');
  if (access === sameAccess) return {};
  const until = textAnswer(answers, 'userUntil', noEndDate);
  const end = until === noEndDate ? {} : { until };
  if (access === 'read' || access === 'readwrite') return { [access]: [textAnswer(answers, 'userPrefix')], ...end };
  if (access.startsWith(applicationPrefix)) return { for: access.slice(applicationPrefix.length), ...end };
  return { role: [access.replace(existingRolePrefix, '')], ...end };
}

const optionWords = (options: AnsweredOptions): readonly string[] =>
  Object.entries(options).map(([option, value]) => `--${option}=${value}`);

const applicationChoices = knownApplications.map(
  (name): ChoiceRow => [
    applicationPrefix + name,
    `those that ${applications[name].title} needs`,
    `${rolePresets[name]?.summary ?? 'root, for the API server'}; the kit has its settings`,
  ],
);

const hasUser = ({ access }: Plan, name: string): boolean => access.users.some((user) => user.name === name);

/** The default user name. It is empty if that user exists, so that pressing Enter can't select an existing user. */
const exampleName = (plan: Plan): string => (hasUser(plan, 'ann') ? '' : 'ann');

export const additionDialogue = (plan: Plan): Dialogue => ({
  questions: [createTextQuestion('name', 'User name', exampleName(plan), (name) => newNameFinding(plan, name))],
  followUps: (answers) =>
    newAccessQuestions(answers, {
      id: 'user',
      name: textAnswer(answers, 'name'),
      roles: plan.access.roles,
      last: applicationChoices,
    }),
  confirmation: 'here',
  command: (answers) => ['user', 'add', textAnswer(answers, 'name'), ...optionWords(answeredOptions(answers))],
});

const endDateOf = ({ access }: Plan, name: string): string | undefined =>
  Object.values(access.users.find((user) => user.name === name)?.until ?? {})[0];

/**
 * Converts the answers to options of `invite`. It adds `--until never` where needed, because a user who is invited
 * again would otherwise keep their end date.
 */
export function invitationOptions(plan: Plan, answers: Answers): AnsweredOptions {
  const hasEndDate = endDateOf(plan, textAnswer(answers, 'name')) !== undefined;
  const options = answeredOptions(answers);
  return hasEndDate && answers.userAccess !== sameAccess ? { until: noEndDate, ...options } : options;
}

export function invitationDialogue(plan: Plan): Dialogue {
  const isKnown = (name: string): boolean => name !== rootUserAndRole && hasUser(plan, name);
  const unchanged: ChoiceRow = [
    sameAccess,
    'as before',
    'a new link; other permissions only until the user has joined',
  ];
  return {
    questions: [
      createTextQuestion('name', 'User name', exampleName(plan), (name) =>
        isKnown(name) ? undefined : newNameFinding(plan, name),
      ),
    ],
    followUps(answers) {
      const name = textAnswer(answers, 'name');
      return newAccessQuestions(answers, {
        id: 'user',
        name,
        roles: plan.access.roles,
        until: endDateOf(plan, name),
        first: isKnown(name) ? [unchanged] : [],
      });
    },
    confirmation: 'here',
    command: (answers) => ['invite', textAnswer(answers, 'name'), ...optionWords(invitationOptions(plan, answers))],
  };
}
