// What the set-up, the menu and `quorate invite` ask about new users, who all get the same access.

import { type ApplicationName, applicationNames, applications } from '../../../plan/applications.ts';
import { parseEditedPlan } from '../../../plan/parse.ts';
import { type Plan, type Role, rootUserAndRole } from '../../../plan/plan.ts';
import { rolePresets } from '../../../plan/presets.ts';
import { roleNameRule, userNameRule } from '../../../plan/rules.ts';
import { describeAmbiguousDuration, expiryRule, hasPassed, noEndDate, parseDuration } from '../../../plan/until.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { quoteValue } from '../../../util/format.ts';
import { checkList, createListQuestion, listAnswer, splitList } from './list-question.ts';
import {
  answeredPermissions,
  type PermissionSeries,
  type PrefixPermission,
  permissionChoices,
  permissionQuestions,
} from './permission-questions.ts';
import {
  type Answers,
  assumed,
  type ChoiceRow,
  createChoiceQuestion,
  createTextQuestion,
  type Question,
  type TextQuestion,
  textAnswer,
} from './question.ts';
import { grantsOf } from './role-questions.ts';

/** The users that one series of these questions describes. */
export interface NewUsers {
  readonly names: readonly string[];
  readonly application: ApplicationName | undefined;
  /** A role that exists already, or root. */
  readonly heldRole: string | undefined;
  /** The permissions of a new role. */
  readonly permissions: readonly PrefixPermission[];
  /** The name of that role. Undefined if it is a single user's own role. */
  readonly roleName: string | undefined;
  /** The end date as it was typed. */
  readonly until: string | undefined;
}

/** The answers to the question what the users may do, besides `permissionChoices` and root. */
const accessKinds = { role: 'role', application: 'application' } as const;

function endDateFinding(until: string): Finding | undefined {
  const ambiguity = describeAmbiguousDuration(until);
  if (ambiguity !== undefined) return { what: ambiguity };
  if (until === noEndDate || parseDuration(until) > 0) return undefined;
  if (/^\d{1,5}$/.test(until)) return { what: `${until} has no unit`, hint: `for days, type ${until}d` };
  const finding = expiryRule(until);
  if (finding !== undefined) return { ...finding, hint: `${finding.hint}, 30d, ${noEndDate}` };
  return hasPassed(until, new Date()) ? { what: `${until} is in the past` } : undefined;
}

export const endDateQuestion = (id: string, subject = 'their access'): Question => ({
  ...createTextQuestion(id, 'End date:', noEndDate, endDateFinding),
  explanation: `The last day of ${subject}, such as 2030-01-31, or a duration, such as 30d.`,
});

/** Returns the first error of the plan with these further users. */
function planFinding(plan: Plan, names: readonly string[]): Finding | undefined {
  const users = [...plan.access.users, ...names.map((name) => ({ name }))];
  try {
    parseEditedPlan({ ...plan, access: { ...plan.access, users } }, plan);
    return undefined;
  } catch (error) {
    if (!(error instanceof WizardError)) throw error;
    return error.findings.find(({ severity }) => severity === 'error') ?? { what: error.message };
  }
}

const maxNames = 200;

/** Checks the names of users who are to be added to a plan. */
export function checkNewNames(plan: Plan, names: readonly string[]): Finding | undefined {
  if (names.length > maxNames) return { what: `name at most ${maxNames} users at once` };
  // Validating a plan is slow, so it is repeated for each name only to find the wrong one.
  const isValid = planFinding(plan, names) === undefined;
  return checkList(names, (name, at) => {
    if (name === rootUserAndRole) return { what: 'user root exists in every cluster', hint: 'its kit is users/root' };
    if (names.indexOf(name) < at) return { what: `${quoteValue(name)} is named twice` };
    if (plan.access.users.some((user) => user.name === name)) return { what: `${name} is a user already` };
    return isValid ? undefined : (userNameRule(name) ?? planFinding(plan, names.slice(0, at + 1)));
  });
}

/** @param plan - Returns the plan without these users. */
export const namesQuestion = (id: string, plan: () => Plan): TextQuestion => ({
  ...createListQuestion(`${id}Names`, 'Names of the users:', '', (text) => checkNewNames(plan(), splitList(text))),
  explanation: 'Name one user, or several who get the same access, such as: ann bob carol',
  remark: (text) => (splitList(text).includes('and') ? '"and" is read as the name of a user' : undefined),
});

export const applicationChoices: readonly ChoiceRow[] = applicationNames.map((name) =>
  name === 'http'
    ? [name, 'an HTTP client', 'a user with a password and a certificate for the gateway']
    : [
        name,
        applications[name].title,
        `a user for ${rolePresets[name]?.summary ?? 'the API server, and the settings for kubeadm'}`,
      ],
);

export interface AccessOptions {
  /** The prefix of the questions' ids. */
  readonly id: string;
  readonly names: readonly string[];
  /** The roles that exist already. */
  readonly roles: readonly Role[];
  readonly offersApplications: boolean;
  /** A further choice, listed first, after which nothing else is asked. */
  readonly unchanged?: ChoiceRow | undefined;
}

function accessQuestion({ id, names, roles, offersApplications, unchanged }: AccessOptions): Question {
  const existing: ChoiceRow = [accessKinds.role, 'what an existing role allows', 'you choose the role next'];
  const application: ChoiceRow = [
    accessKinds.application,
    'what an application needs',
    `${applicationChoices.map(([, label]) => label).join(', ')}; the kit has its settings`,
  ];
  return createChoiceQuestion(`${id}Access`, `What may ${names.length === 1 ? names[0] : 'they'} do?`, [
    ...(unchanged === undefined ? [] : [unchanged]),
    ...permissionChoices,
    ...(roles.length === 0 ? [] : [existing]),
    ...(offersApplications ? [application] : []),
    [rootUserAndRole, 'everything, as an administrator', 'the role root: every key, users, roles and members'],
  ]);
}

function chosenApplication(answers: Answers, id: string): ApplicationName | undefined {
  if (answers[`${id}Access`] !== accessKinds.application) return undefined;
  return applicationNames.find((name) => name === answers[`${id}Application`]);
}

/** An HTTP client has no usual keys, so its permissions are asked for after the application. */
const seriesOf = (answers: Answers, id: string): PermissionSeries => ({
  id,
  firstId: chosenApplication(answers, id) === 'http' ? `${id}HttpAccess` : `${id}Access`,
});

export function checkNewRoleName(roles: readonly Role[], name: string): Finding | undefined {
  const isTaken = name === rootUserAndRole || roles.some((role) => role.name === name);
  return isTaken ? { what: `the role ${name} exists already`, hint: 'choose another name' } : roleNameRule(name);
}

/** Proposes a role's name from its first prefix, such as `shop` for `/shop/`. Empty if that name can't be used. */
function proposeRoleName(roles: readonly Role[], permissions: readonly PrefixPermission[]): string {
  const [word = 'readers'] = /[\w-]+/.exec(permissions[0]?.prefix ?? '') ?? [];
  return checkNewRoleName(roles, word) === undefined ? word : '';
}

/** One user gets a role of their own, so its name is not asked for. */
function roleNameQuestion({ id, names, roles }: AccessOptions, permissions: readonly PrefixPermission[]): Question {
  const isAlone = names.length === 1;
  const proposal = isAlone ? '' : proposeRoleName(roles, permissions);
  const check = (name: string) => (isAlone && name === '' ? undefined : checkNewRoleName(roles, name));
  return assumed(
    createTextQuestion(`${id}${isAlone ? 'OwnRole' : 'Role'}`, 'Name of their role:', proposal, check),
    isAlone,
  );
}

/** Returns the questions that follow the users' names, as far as the answers determine them. */
export function newAccessQuestions(answers: Answers, options: AccessOptions): readonly Question[] {
  const { id, names, roles, unchanged } = options;
  const access = accessQuestion(options);
  const kind = answers[access.id];
  if (kind !== undefined && kind === unchanged?.[0]) return [access];
  const series = seriesOf(answers, id);
  const permissions = answeredPermissions(answers, series);
  const heldChoices = roles.map((role): ChoiceRow => [role.name, role.name, grantsOf(role)]);
  const steps: readonly (Question | false)[] = [
    access,
    kind === accessKinds.role && createChoiceQuestion(`${id}HeldRole`, 'Which role?', heldChoices),
    kind === accessKinds.application &&
      createChoiceQuestion(`${id}Application`, 'Which application?', applicationChoices),
    series.firstId !== access.id && createChoiceQuestion(series.firstId, 'What may it do?', permissionChoices),
    ...permissionQuestions(answers, series, names.length === 1 ? `/${names[0]}/` : ''),
    permissions.length > 0 && roleNameQuestion(options, permissions),
    endDateQuestion(`${id}Until`),
  ];
  return steps.filter((question) => question !== false);
}

/** Reads the answers to `newAccessQuestions`. Those to questions that no longer apply are ignored. */
export function answeredUsers(answers: Answers, id: string, names = listAnswer(answers, `${id}Names`)): NewUsers {
  const kind = answers[`${id}Access`];
  const held = kind === accessKinds.role ? textAnswer(answers, `${id}HeldRole`) : '';
  const permissions = answeredPermissions(answers, seriesOf(answers, id));
  const roleName = textAnswer(answers, `${id}${names.length === 1 ? 'OwnRole' : 'Role'}`);
  const until = textAnswer(answers, `${id}Until`, noEndDate);
  return {
    names,
    application: chosenApplication(answers, id),
    heldRole: kind === rootUserAndRole ? kind : held || undefined,
    permissions,
    roleName: (permissions.length > 0 && roleName) || undefined,
    until: until === noEndDate ? undefined : until,
  };
}
