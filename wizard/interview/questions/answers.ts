import { homedir } from 'node:os';
import { parseMemberLine } from '../../cli/prompts/member-line.js';
import { type Answers, type TextQuestion, textAnswer } from '../../cli/prompts/question.js';
import { newEtcdImage } from '../../engine/etcd-versions.js';
import { WizardError } from '../../errors/errors.js';
import type { Finding } from '../../errors/finding.js';
import type { ReleaseOptions } from '../../packaging/release.js';
import { applicationAccess, applicationNames } from '../../plan/applications.js';
import { defaultKubernetes, podMember } from '../../plan/kubernetes-schema.js';
import { type ParsedPlan, parsePlan } from '../../plan/parse.js';
import { defaultPlan, type NewMember, type Plan } from '../../plan/plan.js';
import { addressFields } from '../../plan/server-addresses.js';
import { parseServerList, type ServerList } from '../../plan/server-list.js';
import { accessTypes, defaultPki, planVersion } from '../../plan/values.js';
import type { ServerFacts } from '../../runtime/ssh/survey.js';

// Converts answers to a plan, using the plan's own parser.

const usersMax = 100;

export const rootExistsFinding: Finding = { what: 'user root exists in every cluster', hint: 'its kit is users/root' };

/** The answer that means "no user". */
export const noUserAnswer = '-';

/** The answer for a release that needs no option. */
export const automaticRelease = 'automatic';

/** The servers as they were typed; undefined if the members have none, or they are not known yet. */
export const serversText = ({ run, servers }: Answers): string | undefined =>
  run === 'service' ? 'localhost' : typeof servers === 'string' ? servers : undefined;

function serverList(answers: Answers): ServerList | undefined {
  const text = serversText(answers);
  return text === undefined ? undefined : parseServerList(text);
}

/** The ids of the members' questions. One for a server contains its destination, so that its answer is never used for another. */
export const memberIds = (answers: Answers): readonly string[] =>
  serverList(answers)?.servers.map(({ destination }, at) => `member${at + 1} ${destination}`) ??
  indexesUpTo(Number(textAnswer(answers, 'count', '0'))).map((index) => `member${index}`);

/** The id of the answer that the servers are not checked, and get no installation. */
export const uncheckedId = (answers: Answers): string => `unchecked ${serversText(answers)}`;

/** Whether the user copies the files: chosen in the first question, or after a failed check. */
export const choseFilesOnly = (answers: Answers): boolean =>
  answers.run === 'files' || answers[uncheckedId(answers)] === 'files';

/** The value of `cluster.run`. */
export function chosenRunMode(answers: Answers): string {
  if (answers.run === 'service') return 'systemd';
  return textAnswer(answers, answers.run === 'files' ? 'format' : 'run');
}

export const expandHome = (path: string): string => path.replace(/^~(?=\/)/, homedir());

export function releaseFromAnswers(answers: Answers): ReleaseOptions {
  const [etcd, node] = ['etcd', 'node'].map((id) => expandHome(textAnswer(answers, id, automaticRelease)));
  return { ...(etcd !== automaticRelease && { etcd }), ...(node !== automaticRelease && { node }) };
}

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

/** Begins the answer of a user who gets an existing role. */
export const existingRolePrefix = 'role ';

/** The application's user and role, then each further user, with a new role unless they get an existing one. */
export function accessOf(answers: Answers, users = answeredUsers(answers)): Plan['access'] {
  const application = applicationNames.find((name) => name === answers.purpose);
  const first = application === undefined ? { roles: [], users: [] } : applicationAccess(application);
  const roleOf = ({ name, access }: UserAnswers): string =>
    access in roleNames ? `${name}-${roleNames[access]}` : access.replace(existingRolePrefix, '');
  const roles = users.flatMap((user) =>
    accessTypes
      .filter((access) => access === user.access)
      .map((access) => ({ name: roleOf(user), permissions: [{ access, prefix: user.prefix }] })),
  );
  const all = [
    ...first.users,
    ...users.map((user) => ({ name: user.name, roles: [roleOf(user)], password: user.password })),
  ];
  return {
    roles: [...first.roles, ...roles],
    // The first user is the application. The others may be people.
    users: all.map((user, at) => (at === 0 && answers.validity === 'long' ? { ...user, longLived: true } : user)),
  };
}

function membersOf(answers: Answers, facts: readonly ServerFacts[]): readonly NewMember[] {
  const servers = serverList(answers)?.servers ?? [];
  return memberIds(answers).flatMap((id, at): NewMember[] => {
    if (answers[id] === undefined) return [];
    const line = parseMemberLine(textAnswer(answers, id), `m${at + 1}`);
    const ssh = servers[at]?.destination ?? line.host;
    const server = facts[at];
    const login = answers.run === 'service' || server?.isThisMachine ? { local: true } : ssh !== line.host && { ssh };
    return [{ ...line, ...login, ...(server && addressFields(line.host, server, server.address)) }];
  });
}

function sshFields(answers: Answers): Pick<Plan['cluster'], 'ssh'> {
  const { servers = [], ssh: options } = serverList(answers) ?? {};
  // A user whom all servers share is also the one for members that are added later.
  const [user, ...others] = new Set(servers.map((server) => server.user));
  const ssh = { ...(user !== undefined && others.length === 0 && { user }), ...options };
  return Object.keys(ssh).length === 0 ? {} : { ssh };
}

/**
 * The plan of the answers so far, with the others left out.
 *
 * @param facts what the servers reported, if they were checked
 * @throws WizardError `plan-refused`, `answer-refused`
 */
export function planFromAnswers(answers: Answers, facts: readonly ServerFacts[] = []): ParsedPlan {
  const name = textAnswer(answers, 'cluster', defaultPlan.cluster.name);
  const namespace = textAnswer(answers, 'namespace', defaultKubernetes.namespace);
  const run = chosenRunMode(answers);
  const filesOnly = choseFilesOnly(answers);
  const pods = indexesUpTo(Math.max(1, memberIds(answers).length)).map((index) =>
    podMember(name, namespace, index - 1),
  );
  const members: readonly Partial<NewMember>[] = run === 'statefulset' ? pods : membersOf(answers, facts);
  const runsInPods = run === 'static-pod' || run === 'statefulset';
  const image = answers.engine === 'included' && answers.image !== undefined ? { image: answers.image } : {};
  // Without an instance, the member's release would replace this machine's own quorate command in /usr/local/bin.
  const needsInstance = run === 'systemd' && answers.engine === 'included' && members.some(({ local }) => local);
  // Upkeep on the hosts needs Quorate there, which users who install etcd themselves would have to add.
  const onHosts = run === 'systemd' && (!filesOnly || answers.engine === 'included');
  const plan = {
    version: planVersion,
    cluster: {
      name,
      engine: answers.engine,
      run,
      ...(filesOnly && { filesOnly }),
      ...(needsInstance && { instance: 'store' }),
      ...sshFields(answers),
      ...(runsInPods && answers.engine === 'etcd' && { image: newEtcdImage }),
      ...(run === 'statefulset' && { ...image, kubernetes: { ...defaultKubernetes, namespace } }),
    },
    // A placeholder until the first member is known, so that every other rule can be checked already.
    members: members.length > 0 ? members : [{ name: 'm1', host: 'm1' }],
    pki: { ...defaultPki, ...(answers.validity !== undefined && { longLived: answers.validity === 'long' }) },
    access: accessOf(answers),
    ...(onHosts && { upkeep: { onHosts } }),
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
const validateAnswers = (answers: Answers): Finding | undefined =>
  catchAsFinding(() => {
    planFromAnswers(answers);
  });

/** A question whose answer the plan's rules check. */
export const planQuestion = (answers: Answers, id: string, message: string, proposal: string): TextQuestion => ({
  kind: 'text',
  id,
  message,
  default: proposal,
  check: async (value) => validateAnswers({ ...answers, [id]: value }),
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
