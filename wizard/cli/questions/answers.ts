import { WizardError } from '../../errors.js';
import type { Finding } from '../../finding.js';
import { defaultKubernetes, podMember } from '../../plan/kubernetes-schema.js';
import { type ParsedPlan, parsePlan } from '../../plan/parse.js';
import { defaultPki, planVersion } from '../../plan/values.js';
import { parseMemberLine } from './member-line.js';
import { type Answers, textAnswer } from './question.js';

// Converts answers to a plan, using the plan's own parser.

const usersMax = 100;

export const rootExistsFinding: Finding = { what: 'user root exists in every cluster', hint: 'its kit is users/root' };

/** The answer that means "no user". */
export const noUserAnswer = '-';

export const memberCount = (answers: Answers): number => Number(textAnswer(answers, 'count', '0'));

const indexesUpTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

interface UserAnswers {
  readonly name: string;
  readonly access: string;
  readonly prefix: string;
  readonly password: boolean;
}

/** The users named so far, in order. */
export function answeredUsers(answers: Answers): readonly UserAnswers[] {
  const named = indexesUpTo(usersMax).map((index) => ({
    index,
    name: textAnswer(answers, `user${index}Name`, noUserAnswer),
  }));
  const end = named.findIndex(({ name }) => name === noUserAnswer);
  return named.slice(0, end).map(({ index, name }) => ({
    name,
    access: textAnswer(answers, `user${index}Access`, 'read'),
    prefix: textAnswer(answers, `user${index}Prefix`, '/'),
    password: answers[`user${index}Password`] === true,
  }));
}

const roleNames: Readonly<Record<string, string>> = { readwrite: 'writer', read: 'reader' };

/** A role for each user; `root` needs none. */
function accessOf(users: readonly UserAnswers[]): object {
  const owners = users.filter(({ access }) => access !== 'root');
  const roleOf = ({ name, access }: UserAnswers): string =>
    access === 'root' ? 'root' : `${name}-${roleNames[access]}`;
  return {
    roles: owners.map((user) => ({ name: roleOf(user), permissions: [{ access: user.access, prefix: user.prefix }] })),
    users: users.map((user) => ({ name: user.name, roles: [roleOf(user)], password: user.password })),
  };
}

/**
 * The plan of the answers so far, with the others left out.
 *
 * @throws WizardError `plan-refused`, `answer-refused`
 */
export function planFromAnswers(answers: Answers): ParsedPlan {
  const lines = indexesUpTo(memberCount(answers)).map((index) => answers[`member${index}`]);
  const typed = lines.flatMap((line, at) => (typeof line === 'string' ? [parseMemberLine(line, `m${at + 1}`)] : []));
  const [name, namespace] = [
    textAnswer(answers, 'cluster'),
    textAnswer(answers, 'namespace', defaultKubernetes.namespace),
  ];
  const isStatefulSet = answers.run === 'statefulset';
  const pods = Array.from({ length: Math.max(1, memberCount(answers)) }, (_, ordinal) =>
    podMember(name, namespace, ordinal),
  );
  const members = isStatefulSet ? pods : typed;
  const image = answers.engine === 'included' && answers.image !== undefined ? { image: answers.image } : {};
  const plan = {
    version: planVersion,
    cluster: {
      name,
      engine: answers.engine,
      run: answers.run,
      ...(isStatefulSet && { ...image, kubernetes: { ...defaultKubernetes, namespace } }),
    },
    // A placeholder until the first member is known, so that every other rule can be checked already.
    members: members.length > 0 ? members : [{ name: 'm1', host: 'm1' }],
    pki: defaultPki,
    access: accessOf(answeredUsers(answers)),
    ...(answers.run === 'systemd' && { upkeep: { onHosts: true } }),
  };
  return parsePlan(plan, 'the answers');
}

/** Typed passwords, by user. */
export function chosenPasswords(answers: Answers): ReadonlyMap<string, string> {
  return new Map(
    answeredUsers(answers).flatMap(({ name, password }, index) => {
      const secret = textAnswer(answers, `user${index + 1}Secret`);
      return password && secret !== '' ? [[name, secret] as const] : [];
    }),
  );
}

/** Why the plan's rules refuse the answers, if they do. */
export const validateAnswers = (answers: Answers): Finding | undefined =>
  catchAsFinding(() => {
    planFromAnswers(answers);
  });

/** Returns the first validation error that `parse` throws as a finding; undefined if it succeeds. */
export function catchAsFinding(parse: () => void): Finding | undefined {
  try {
    parse();
    return undefined;
  } catch (error) {
    if (!(error instanceof WizardError)) throw error;
    const finding = error.findings.find(({ severity }) => severity === 'error');
    const hint = finding === undefined ? error.hint : finding.hint;
    return { what: finding?.what ?? error.message, ...(hint === undefined ? {} : { hint }) };
  }
}
