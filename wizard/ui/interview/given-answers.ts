// Converts the arguments and options of `quorate init` to answers for the wizard's questions.

import { quoteShellIfNeeded } from '#templates';
import { isVersion } from '../../members/packaging/downloads.ts';
import { parseArchitecture } from '../../members/packaging/platform.ts';
import { editedValue, parseAssignment, refuseUnusedEdits, splitAssignments } from '../../plan/field-edits.ts';
import { type ParsedPlan, parsePlan } from '../../plan/parse.ts';
import type { Plan } from '../../plan/plan.ts';
import { parseServerList } from '../../plan/server-list.ts';
import { accountField } from '../../plan/service-account.ts';
import { describeReplacedEdits, firstMistake } from '../../plan/typed-edits.ts';
import { runModes } from '../../plan/values.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { usageError } from '../../util/errors/usage.ts';
import type { Options } from '../cli/catalogue/options.ts';
import { splitListenOption } from '../cli/listen-option.ts';
import type { Answers } from '../cli/prompts/question.ts';
import { applyAnswerEdits, editsFromAnswers } from './questions/answer-edits.ts';
import { etcdFileForPodsError } from './release-options.ts';

export type InitOptions = Omit<Options<'init'>, 'etcd' | 'serviceUser'> & { readonly etcd?: string | undefined };

/** Replaces `--etcd` without a value by `--engine etcd`, and `--service-user` by `--set`. */
export function readInitOptions({ etcd, serviceUser, ...rest }: Options<'init'>): InitOptions {
  if (serviceUser === '') throw usageError('--service-user is empty', 'give it a value, or omit it');
  const account = `${accountField}=${serviceUser}`;
  const others = serviceUser === undefined ? rest : { ...rest, set: [account, ...(rest.set ?? [])] };
  if (etcd !== undefined && others.engine === 'included') throw usageError('--etcd needs --engine etcd');
  return etcd === true ? { engine: 'etcd', ...others } : { ...others, etcd };
}

const definedAnswers = (answers: Readonly<Record<string, unknown>>): Answers =>
  Object.fromEntries(
    Object.entries(answers).flatMap(([id, answer]) => (answer === undefined ? [] : [[id, String(answer)]])),
  );

const assignmentsOf = ({ set = [] }: InitOptions): readonly string[] => set.flatMap(splitAssignments);

export const describeReplacedAssignments = (given: InitOptions): readonly string[] =>
  describeReplacedEdits(assignmentsOf(given).map(parseAssignment));

/**
 * Returns the value that `--set` assigns to a field of `cluster`. Some of these fields decide which questions follow.
 */
const clusterField = (given: InitOptions, ...path: readonly string[]): unknown =>
  editedValue(assignmentsOf(given).map(parseAssignment), 'cluster', ...path);

/**
 * Whether the field at this path may refer to roles. Such a field can be validated only once the plan has its roles.
 */
const needsRoles = ([section, field]: readonly unknown[]): boolean =>
  section === 'access' || (section === 'portal' && (field === 'requests' || field === 'signIn'));

function editAnswers(given: InitOptions): Answers {
  const { san, dataDir, keyType } = given;
  const all = assignmentsOf(given);
  const ofAccess = all.filter((text) => needsRoles(parseAssignment(text).path));
  const asAnswer = (texts: readonly string[]): string | undefined =>
    texts.map(quoteShellIfNeeded).join(' ') || undefined;
  return definedAnswers({
    san: san?.join(' '),
    dataDir,
    keyType,
    fields: asAnswer(all.filter((text) => !ofAccess.includes(text))),
    accessFields: asAnswer(ofAccess),
  });
}

const sshFlags = { user: '-l', port: '-p', key: '-i', jump: '-J', config: '-F' };

/** Converts `--set cluster.ssh.*` to ssh options, because the first login happens before there is a plan. */
const sshWords = (given: InitOptions): readonly string[] =>
  Object.entries(sshFlags).flatMap(([field, flag]) => {
    const value = clusterField(given, 'ssh', field);
    return value === undefined ? [] : [flag, `"${value}"`];
  });

function placementAnswers(given: InitOptions): Answers {
  const { hosts = [], filesOnly = clusterField(given, 'filesOnly') === true, staticPods } = given;
  if (given.statefulset) return { run: 'statefulset' };
  const run = staticPods ? 'static-pod' : clusterField(given, 'run');
  if (run === 'external')
    throw usageError(
      'init creates a new cluster',
      `for an existing one: ${command('adopt --endpoints URL --cacert FILE --cert FILE --key FILE')}`,
    );
  const servers = hosts.length === 0 ? {} : { servers: [...hosts, ...sshWords(given)].join(' ') };
  const format = run === 'static-pod' ? run : 'systemd';
  if (filesOnly) return { run: 'files', format, ...servers };
  if (hosts.length > 0) return { run: format, ...servers };
  // An invalid run mode is ignored here. Validating the plan reports it later.
  const mode = runModes.find((each) => each === run);
  return definedAnswers({ run: mode ?? (given.listen && 'local') });
}

/** Returns the answers for `--listen` and `--port`. The port may also be given as `--listen ADDRESS:PORT`. */
function addressAnswers({ listen, port }: InitOptions): Answers {
  const { address, port: ownPort } = splitListenOption(listen ?? '');
  if (port !== undefined && ownPort !== undefined && port !== ownPort)
    throw usageError('--listen and --port name different ports', 'omit one of them');
  return definedAnswers({ listen: listen && address, port: port ?? ownPort });
}

function etcdAnswers(given: InitOptions): Answers {
  const { etcd } = given;
  const etcdPath = clusterField(given, 'etcdPath');
  if (etcd === undefined && etcdPath !== undefined) return definedAnswers({ etcdSource: 'installed', etcdPath });
  if (etcd !== undefined && !isVersion(etcd)) return { etcdSource: 'file', etcdFile: etcd, etcd };
  const namesVersion = (etcd ?? clusterField(given, 'etcdVersion')) !== undefined;
  return namesVersion ? definedAnswers({ etcdSource: 'download', etcd }) : {};
}

/** Returns the answers for the options that select the Node.js and the processor of installers. */
function installerAnswers({ installers, node, program, arch }: InitOptions): Answers {
  if (installers !== true) return {};
  const ofNode =
    node === undefined ? {} : isVersion(node) ? { nodeSource: 'download' } : { nodeSource: 'file', nodeFile: node };
  const ofRelease = program === undefined ? ofNode : { nodeSource: 'program', program };
  return { installers, ...definedAnswers({ ...ofRelease, arch: arch && parseArchitecture(arch) }) };
}

export function answersFromOptions(given: InitOptions): Answers {
  const { name, engine, for: purpose, members: count, node, caCert, caKey = '' } = given;
  const ofEtcd = etcdAnswers(given);
  const namesEtcd = ofEtcd.etcdSource !== undefined;
  const answers = definedAnswers({
    ...placementAnswers(given),
    ...addressAnswers(given),
    ...editAnswers(given),
    ...(caCert !== undefined && { ca: 'import', caCertificate: caCert, caKey, caRoot: '' }),
    cluster: name ?? clusterField(given, 'name'),
    engine: engine ?? clusterField(given, 'engine') ?? (namesEtcd ? 'etcd' : undefined),
    namespace: clusterField(given, 'kubernetes', 'namespace'),
    image: clusterField(given, 'image'),
    purpose,
    count,
    node,
  });
  return { ...answers, ...ofEtcd, ...installerAnswers(given) };
}

export const hasEditOptions = (given: InitOptions): boolean => Object.keys(editAnswers(given)).length > 0;

/** Applies `--set` and its shorthand options, such as `--san`, to a complete plan, and validates the result. */
export function applyEditOptions(plan: Plan, given: InitOptions): ParsedPlan {
  const answers = { ...editAnswers(given), run: plan.cluster.run };
  const edited = applyAnswerEdits(plan, answers);
  try {
    const parsed = parsePlan(edited, 'the options');
    refuseUnusedEdits(parsed, editsFromAnswers(answers));
    return parsed;
  } catch (error) {
    if (!(error instanceof WizardError)) throw error;
    const { what, hint } = firstMistake(error);
    throw usageError(what, hint);
  }
}

/** Refuses options that would otherwise be ignored. */
function refuseIneffective(given: InitOptions): void {
  const { set, san, dataDir, keyType, ...others } = given;
  const { listen, port, caCert, caKey } = given;
  // An unset variable in a script must not select the default.
  const values = {
    '--san': san?.join(''),
    '--data-dir': dataDir,
    '--key-type': keyType,
    '--listen': listen,
    '--port': port,
    '--ca-cert': caCert,
    '--arch': given.arch,
    '--etcd': given.etcd,
    '--node': given.node,
  };
  for (const [flag, value] of Object.entries(values))
    if (value === '') throw usageError(`${flag} is empty`, 'give it a value, or omit it');
  if (caKey !== undefined && caCert === undefined)
    throw usageError('--ca-key needs --ca-cert', "add the CA's certificate: --ca-cert FILE");
  const { installers, etcd, node, ...withoutRelease } = others;
  if (given.answers !== undefined && Object.keys(answersFromOptions(withoutRelease)).length > 0)
    throw usageError('--answers excludes hosts and other answers', 'put them in the file, or use --set');
  if (listen !== undefined && placementAnswers(given).run !== 'local')
    throw usageError(
      '--listen is for members on this machine',
      "members on servers listen at their host's address; for all addresses: --set 'members[*].listen=0.0.0.0'",
    );
}

/** Rejects `--installers` without written files, and the options of installers without `--installers`. */
function refuseInstallerMixtures(given: InitOptions): void {
  const { installers, filesOnly, etcd, node, program, arch } = given;
  const hasEtcdFile = etcd !== undefined && !isVersion(etcd);
  if (installers !== true) {
    if ((program ?? arch) !== undefined)
      throw usageError(`${program === undefined ? '--arch' : '--program'} needs --files-only --installers`);
    if (filesOnly && (hasEtcdFile || node !== undefined))
      throw usageError('--files-only installs no programs', 'add --installers, which takes --etcd FILE and --node');
    return;
  }
  if (given.answers === undefined && placementAnswers(given).run !== 'files')
    throw usageError('--installers needs --files-only', command('init HOST… --files-only --installers'));
  if (program !== undefined && node !== undefined)
    throw usageError('the file of --program has its Node.js', 'omit --node');
}

/** Rejects the options for hosts together with a StatefulSet, and files for programs that pods get from an image. */
function refusePodMixtures(given: InitOptions): void {
  const { hosts = [], filesOnly, staticPods, statefulset, installers, etcd, node } = given;
  const ofHosts = {
    hosts: hosts.length > 0,
    '--files-only': filesOnly,
    '--static-pods': staticPods,
    '--installers': installers,
  };
  const [other] = Object.entries(ofHosts).find(([, isGiven]) => isGiven) ?? [];
  if (statefulset && other !== undefined)
    throw usageError(
      `--statefulset excludes ${other}`,
      'Kubernetes places the members, and init only writes manifests; --members sets their number',
    );
  if (statefulset && (clusterField(given, 'run') ?? 'statefulset') !== 'statefulset')
    throw usageError('--statefulset contradicts cluster.run', 'omit one of them');
  const isStatefulSet = placementAnswers(given).run === 'statefulset';
  if ((staticPods || isStatefulSet) && etcd !== undefined && !isVersion(etcd)) throw etcdFileForPodsError();
  if (isStatefulSet && node !== undefined) throw usageError('--node has no effect on a StatefulSet', 'omit it');
}

/**
 * Rejects options of `init` that contradict each other, are incomplete, or would have no effect.
 * @param asks - Whether the wizard can prompt for missing values.
 */
export function refuseMixtures(given: InitOptions, asks: boolean): void {
  refuseIneffective(given);
  const { hosts = [], filesOnly, staticPods, members, etcd } = given;
  if (etcd !== undefined && clusterField(given, 'etcdPath') !== undefined)
    throw usageError('--etcd installs an etcd, and cluster.etcdPath names one that the hosts have', 'omit one of them');
  refusePodMixtures(given);
  refuseInstallerMixtures(given);
  if ((filesOnly || staticPods) && hosts.length === 0 && !asks) {
    const options = [...(filesOnly ? ['--files-only'] : []), ...(staticPods ? ['--static-pods'] : [])];
    throw usageError(`${options[0]} needs the hosts' addresses`, command('init HOST…', ...options));
  }
  if (members !== undefined && hosts.length > 0 && Number(members) !== parseServerList(hosts.join(' ')).servers.length)
    throw usageError('--members differs from the number of hosts', 'omit it: each host gets one member');
}
