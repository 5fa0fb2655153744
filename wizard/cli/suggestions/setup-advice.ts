// Advice on creating a cluster, and on its systemd units and timers.

import { join } from 'node:path';
import type { NextStep } from '../../errors/hints.js';
import type { Plan } from '../../plan/plan.js';
import { commonLayout } from '../../runtime/host-layout.js';
import { manifestFolder, membersFolder } from '../../workspace/layout.js';
import { planChanges, unitNotes, wishes, wishFlags } from './setup-wishes.js';
import { type Advice, editPlanStep, type Situation, step, withFlag } from './situation.js';

/** With --files-only, `init` installs no programs, and the hosts give the number of members. */
const keptOptions = (isFilesOnly: boolean): readonly string[] => [
  '--name',
  '--engine',
  '--for',
  ...(isFilesOnly ? [] : ['--members', '--etcd', '--node']),
];

const answeredFlags = [...wishFlags, '--answers', '--files-only', '--static-pods', '--dry-run', '--yes', '-y', '--dir'];

const typedHosts = ({ value }: Situation): readonly string[] | undefined => value(...wishes.hosts.flags)?.split(',');

const folderOption = ({ cluster }: Situation): readonly string[] =>
  cluster.mode === 'none' ? [] : ['--dir', 'NEW_FOLDER'];

const wantsStaticPods = ({ value, has }: Situation): boolean =>
  has('--static-pods') || /^static-pods?$/.test(value('--mode') ?? '');

/** The options of `init` among those that were typed. */
function initOptions(situation: Situation, isFilesOnly: boolean): readonly string[] {
  const { value } = situation;
  return [
    ...keptOptions(isFilesOnly).flatMap((flag) => withFlag(flag, value(flag))),
    ...(wantsStaticPods(situation) ? ['--static-pods'] : []),
    ...(isFilesOnly ? ['--files-only'] : []),
  ];
}

/** @param hosts undefined if none were typed */
function initSteps(situation: Situation, hosts: readonly string[] | undefined, isFilesOnly: boolean): NextStep[] {
  const folder = folderOption(situation);
  const last = [...(situation.has('--dry-run') ? ['--dry-run'] : []), ...folder];
  const servers = hosts ?? ['HOST…'];
  const changes = planChanges(situation);
  const plan = situation.value('--answers');
  if (plan !== undefined)
    return [...changes.map((text) => ({ text })), step('to create it', 'init --answers', plan, ...last)];
  if (changes.length > 0) {
    const words = [...(isFilesOnly ? servers : (hosts ?? [])), ...initOptions(situation, isFilesOnly), ...folder];
    return [
      { ...step('write a plan', 'init', ...words, '--yes', '--dry-run'), outputFile: 'plan.yaml' },
      ...changes.map((text) => ({ text })),
      step('then run', 'init --answers plan.yaml', ...last),
    ];
  }
  const files = step(
    "to write the servers' files without contacting a host",
    'init',
    ...servers,
    ...initOptions(situation, true),
    ...last,
  );
  if (isFilesOnly) return [files];
  const options = [...initOptions(situation, false), ...last];
  return [
    ...(hosts === undefined ? [step('for a cluster on this machine', 'init', ...options)] : []),
    step('to install one on servers over SSH', 'init', ...servers, ...options),
    files,
  ];
}

/** Answers all typed options at once. Advice that dropped one, such as a CA, would create another cluster than was meant. */
function creationSteps(situation: Situation, hosts: readonly string[] | undefined, isFilesOnly: boolean): NextStep[] {
  const { flags, value, has } = situation;
  const folder = folderOption(situation);
  const ca = [value(...wishes.ca.flags) ?? 'CERTIFICATE', value(...wishes.caKey.flags) ?? 'KEY'];
  const snapshot = value(...wishes.snapshot.flags) ?? 'FILE';
  const answered = [...answeredFlags, ...keptOptions(isFilesOnly), ...(wantsStaticPods(situation) ? ['--mode'] : [])];
  // The word after an unknown option is taken for its value, but may have been a host.
  const unanswered = flags
    .filter((flag) => !answered.includes(flag))
    .map((flag) => (value(flag) === undefined ? flag : `${flag} and its value`));
  const hasCa = has(...wishes.ca.flags, ...wishes.caKey.flags);
  return [
    ...(hasCa ? [step('first import the CA', 'cert ca-import', ...ca, ...folder)] : []),
    ...initSteps(situation, hosts, isFilesOnly),
    ...(has(...wishes.snapshot.flags) ? [step('once it runs', 'snapshot restore', snapshot, ...folder)] : []),
    ...unitNotes(situation, value('--engine') === 'etcd' ? 'etcd' : 'quorate'),
    ...(unanswered.length > 0 ? [{ text: `this leaves out ${unanswered.join(', ')}` }] : []),
  ];
}

/** In other tools, the first argument is the cluster's name. */
function withTypedName(situation: Situation): Situation {
  const { operands, value } = situation;
  return { ...situation, value: (...flags) => value(...flags) ?? (flags.includes('--name') ? operands[0] : undefined) };
}

const wantsFilesOnly = ({ has }: Situation): boolean => has('--files-only', ...wishes.filesOnly.flags);

export const createCluster: Advice = (situation) =>
  creationSteps(withTypedName(situation), typedHosts(situation), wantsFilesOnly(situation));

/** The arguments of `init` are hosts, unless an option names them. */
export const createWithInit: Advice = (situation) =>
  situation.operands.length === 0 || situation.has(...wishes.hosts.flags)
    ? createCluster(situation)
    : creationSteps(situation, situation.operands, wantsFilesOnly(situation));

const keepFlags = ['--keep', '--retain', '--retention'];

export const keepBackups: Advice = (situation) => {
  const keep = situation.value(...keepFlags) ?? 'N';
  return [editPlanStep(situation, `for the number of backups, set upkeep.backups.keep to ${keep}`)];
};

const scheduleFlags = ['--schedule', '--at', '--timer', '--backup-timer'];

export const scheduleUpkeep: Advice = (situation) => {
  const { cluster, has } = situation;
  const isOnHosts = cluster.plan?.upkeep?.onHosts === true;
  return [
    ...(isOnHosts ? [{ text: 'the plan already has a timer for backups on each host' }] : []),
    step(isOnHosts ? 'for certificate renewal' : 'for daily backups and certificate renewal', 'upkeep --install'),
    ...(has(...scheduleFlags)
      ? [{ text: 'the plan has the interval, upkeep.backups.everyHours, but no time of day' }]
      : []),
    ...(has('--backup-dir') ? [{ text: `the folder is upkeep.backups.${isOnHosts ? 'hostFolder' : 'folder'}` }] : []),
    ...(has(...keepFlags) ? keepBackups(situation) : []),
  ];
};

function unitSteps(situation: Situation, plan: Plan): readonly NextStep[] {
  const { dir, value, has } = situation;
  const { service } = commonLayout(plan);
  const wished = [
    ...(has('--diff', '--check', '--dry-run') ? [step('to compare the files with the plan', 'plan --offline')] : []),
    ...planChanges(situation).map((change) => editPlanStep(situation, change)),
    ...unitNotes(situation, service),
  ];
  if (wished.length > 0) return wished;
  const units = join(dir, membersFolder, value('--member', '--node', '--name') ?? 'NAME', 'etc/systemd/system');
  return [
    { text: `the units are in ${units}; the other folders of a member have its settings and private keys` },
    step('to update them after an edit of the plan', 'apply'),
  ];
}

export const generateFiles: Advice = (situation) => {
  const { cluster, dir, operands, has } = situation;
  if (has(...scheduleFlags) || operands.some((word) => ['timer', 'renew'].includes(word)))
    return scheduleUpkeep(situation);
  if (cluster.mode === 'local' && has('--user', ...wishes.userUnits.flags))
    return [
      step('there are no user units; after a reboot, this prints a crontab line that starts the members', 'status'),
    ];
  const hosts = typedHosts(situation);
  if (hosts !== undefined || cluster.mode === 'none' || cluster.mode === 'local' || cluster.mode === 'external')
    return creationSteps(situation, hosts, true);
  if (cluster.plan.cluster.run === 'systemd') return unitSteps(situation, cluster.plan);
  const folder = join(dir, cluster.mode === 'statefulset' ? manifestFolder : membersFolder);
  return [step(`the members' files are in ${folder}; to update them after an edit of the plan`, 'apply')];
};
