import { localEtcdPathFor } from '../../../members/engine/etcd-tools.ts';
import { newEtcdImage } from '../../../members/engine/etcd-versions.ts';
import type { ReleaseOptions } from '../../../members/packaging/release.ts';
import type { ServerFacts } from '../../../members/runtime/ssh/survey.ts';
import { editedValue, refuseUnusedEdits } from '../../../plan/field-edits.ts';
import { defaultKubernetes, podMember } from '../../../plan/kubernetes-schema.ts';
import { type ParsedPlan, parsePlan } from '../../../plan/parse.ts';
import { defaultPlan, type NewMember, type Plan } from '../../../plan/plan.ts';
import { addressFields } from '../../../plan/server-addresses.ts';
import { parseServerList, type ServerList } from '../../../plan/server-list.ts';
import { defaultPki, planVersion } from '../../../plan/values.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { parseMemberLine } from '../../cli/prompts/member-line.ts';
import { type Answers, type TextQuestion, textAnswer } from '../../cli/prompts/question.ts';
import { chosenPorts, localAddress, localPeerFields, portalFields } from './addresses.ts';
import { applyAnswerEdits, editsFromAnswers, expandHome } from './answer-edits.ts';
import { accessOf } from './user-groups.ts';

// Converts answers to a plan, using the plan's own parser.

/** The answer that selects the default release of etcd or Node.js, as if `--etcd` or `--node` were omitted. */
export const automaticRelease = 'automatic';

/** Returns the list of servers as it was typed. Undefined if the members run on no servers, or none are named yet. */
export const serversText = ({ run, servers }: Answers): string | undefined =>
  run === 'service' ? 'localhost' : typeof servers === 'string' ? servers : undefined;

function serverList(answers: Answers): ServerList | undefined {
  const text = serversText(answers);
  return text === undefined ? undefined : parseServerList(text);
}

/**
 * Returns the id of each member's question. On servers, the id contains the SSH destination, so that an answer for one
 * server is never reused for another.
 */
export const memberIds = (answers: Answers): readonly string[] =>
  serverList(answers)?.servers.map(({ destination }, at) => `member${at + 1} ${destination}`) ??
  indexesUpTo(Number(textAnswer(answers, 'count', '0'))).map((index) => `member${index}`);

/**
 * Returns the id of the question that follows a failed check. If it has an answer, the user chose to continue without
 * checking the servers or installing on them.
 */
export const uncheckedId = (answers: Answers): string => `unchecked ${serversText(answers)}`;

/** Whether the first answer is for files to copy. With `other-files`, the user is asked which files. */
export const namesFiles = ({ run }: Answers): boolean => run === 'files' || run === 'other-files';

/** Whether the user chose to copy the files to the servers, either in the first question or after a failed check. */
export const choseFilesOnly = (answers: Answers): boolean =>
  namesFiles(answers) || answers[uncheckedId(answers)] === 'files';

/** The value of `cluster.run`. */
export function chosenRunMode(answers: Answers): string {
  if (answers.run === 'service') return 'systemd';
  return textAnswer(answers, namesFiles(answers) ? 'format' : 'run');
}

/**
 * Returns the `cluster` fields that select etcd's version or image. With files only, a later command generates the
 * installers, so the plan has to record a chosen version.
 */
function etcdFields(answers: Answers, runsInPods: boolean): object {
  const { etcd } = releaseFromAnswers(answers);
  if (answers.run === 'local' && etcd !== undefined) return { etcdPath: localEtcdPathFor(etcd) };
  if (answers.etcdSource === 'installed' && answers.etcdPath !== undefined) return { etcdPath: answers.etcdPath };
  const recordsVersion = namesFiles(answers) || answers.run === 'statefulset';
  if (recordsVersion && answers.etcdSource !== 'file' && etcd !== undefined)
    return { etcdVersion: etcd.replace(/^v/, '') };
  const hasVersion = editedValue(editsFromAnswers(answers), 'cluster', 'etcdVersion') !== undefined;
  return runsInPods && !hasVersion ? { image: newEtcdImage } : {};
}

export function releaseFromAnswers(answers: Answers): ReleaseOptions {
  const { etcdSource = 'download', nodeSource = 'download' } = answers;
  const text = (id: string): string => expandHome(textAnswer(answers, id, automaticRelease));
  const etcd = { download: text('etcd'), file: text('etcdFile') }[String(etcdSource)];
  const node = { download: text('node'), file: text('nodeFile'), own: process.execPath }[String(nodeSource)];
  const program = nodeSource === 'program' ? text('program') : undefined;
  const named = Object.entries({ etcd, node, program });
  return Object.fromEntries(named.filter(([, source = automaticRelease]) => source !== automaticRelease));
}

const indexesUpTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

function membersOf(answers: Answers, facts: readonly ServerFacts[]): readonly NewMember[] {
  const servers = serverList(answers)?.servers ?? [];
  return memberIds(answers).flatMap((id, at): NewMember[] => {
    if (answers[id] === undefined) return [];
    const line = parseMemberLine(textAnswer(answers, id), `m${at + 1}`);
    const ssh = servers[at]?.destination ?? line.host;
    const server = facts[at];
    const login = answers.run === 'service' || server?.isThisMachine ? { local: true } : ssh !== line.host && { ssh };
    const ofServer = server && addressFields(line.host, server, server.address);
    return [{ ...localAddress(answers), ...localPeerFields(answers), ...line, ...login, ...ofServer }];
  });
}

function sshFields(answers: Answers): Pick<Plan['cluster'], 'ssh'> {
  const { servers = [], ssh: options } = serverList(answers) ?? {};
  // If all servers have the same SSH user, it becomes the default for members that are added later.
  const [user, ...others] = new Set(servers.map((server) => server.user));
  const ssh = { ...(user !== undefined && others.length === 0 && { user }), ...options };
  return Object.keys(ssh).length === 0 ? {} : { ssh };
}

/**
 * Builds and validates a plan from the answers so far, which may be incomplete.
 * @param facts - What the servers reported, if they were checked.
 * @throws {@link WizardError} `plan-refused`, `answer-refused` or `usage` if the answers give no valid plan.
 */
export function planFromAnswers(answers: Answers, facts: readonly ServerFacts[] = []): ParsedPlan {
  const name = textAnswer(answers, 'cluster', defaultPlan.cluster.name);
  const namespace = textAnswer(answers, 'namespace', defaultKubernetes.namespace);
  const run = chosenRunMode(answers);
  const filesOnly = choseFilesOnly(answers);
  const pods = indexesUpTo(Math.max(1, memberIds(answers).length)).map((index) => ({
    ...podMember(name, namespace, index - 1),
    ...chosenPorts(answers, index - 1),
  }));
  const members: readonly Partial<NewMember>[] = run === 'statefulset' ? pods : membersOf(answers, facts);
  const runsInPods = run === 'static-pod' || run === 'statefulset';
  const image = answers.engine === 'included' && answers.image !== undefined ? { image: answers.image } : {};
  // Without an instance, the member's release would replace this machine's own quorate command in /usr/local/bin.
  const needsInstance = run === 'systemd' && answers.engine === 'included' && members.some(({ local }) => local);
  const onHosts = run === 'systemd' && answers.hostBackups !== false;
  const plan = {
    version: planVersion,
    cluster: {
      name,
      engine: answers.engine,
      run,
      ...(filesOnly && { filesOnly }),
      ...(needsInstance && { instance: 'store' }),
      ...sshFields(answers),
      ...(answers.engine === 'etcd' && etcdFields(answers, runsInPods)),
      ...(run === 'statefulset' && { ...image, kubernetes: { ...defaultKubernetes, namespace } }),
    },
    // A placeholder until the first member is known, so that every other rule can be checked already.
    members: members.length > 0 ? members : [{ name: 'm1', host: 'm1' }],
    pki: { ...defaultPki, ...(answers.validity !== undefined && { longLived: answers.validity === 'long' }) },
    access: accessOf(answers),
    ...(onHosts && { upkeep: { onHosts } }),
    ...portalFields(answers),
  };
  const parsed = parsePlan(applyAnswerEdits(plan, answers), 'the answers');
  refuseContradictions(parsed.plan, answers);
  refuseUnusedEdits(parsed, editsFromAnswers(answers));
  return parsed;
}

/**
 * Rejects edits that override the name, engine, run mode or `filesOnly`, because other questions and fields depend on
 * those answers.
 */
function refuseContradictions({ cluster }: Plan, answers: Answers): void {
  const fields = [
    ['name', cluster.name, answers.cluster],
    ['engine', cluster.engine, answers.engine],
    ['run', cluster.run, chosenRunMode(answers)],
    ['filesOnly', cluster.filesOnly === true, choseFilesOnly(answers)],
  ] as const;
  for (const [field, edited, answered = edited] of fields)
    if (edited !== answered)
      throw usageError(
        `cluster.${field}=${edited} contradicts the other answers, which give ${answered}`,
        'omit one of them',
      );
}

/** Returns the first error in the plan that the answers describe, or undefined if it is valid. */
const validateAnswers = (answers: Answers): Finding | undefined =>
  catchAsFinding(() => {
    planFromAnswers(answers);
  });

/** Creates a text question whose answer is checked by validating the resulting plan. */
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
