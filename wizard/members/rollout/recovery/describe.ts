// A recovery as text.

import { command } from '../../../util/errors/hints.ts';
import { pluralize } from '../../../util/format.ts';
import { stepTexts } from '../describe.ts';
import { possibleLoss } from './loss.ts';
import { type DataSource, namesOf, type ObservedCluster, type Recovery, type RecoveryStep } from './model.ts';

const texts: Readonly<Record<RecoveryStep['kind'], string>> = {
  'record-addresses': 'write the address to the plan',
  'renew-certificates': 'renew the certificates that are due, and upload them',
  'stage-restore': 'restore',
  'check-hosts': 'check ports, programs and disk space',
  'clear-new-host': 'move any data on the new host aside',
  'save-snapshot': 'save a snapshot in DIR/retired',
  'save-data': 'save a copy of the data in DIR/retired',
  'archive-data': 'move any data aside',
  uninstall: 'uninstall',
  'remove-learner': 'remove this learner, which never started',
  'uninstall-abandoned': 'stop and uninstall; the data stays on the host',
  'update-plan': 'revoke the certificates, and update the plan',
  install: 'install settings and certificates',
  'upload-certificates': 'update certificates',
  'replace-data': 'stop, move the data aside, and use the restored data',
  'apply-access': 'enable auth, if it is off',
  deliver: 'update the member list and the revocations',
  'reclaim-space': 'compact the store, defragment one member at a time, and clear the alarm',
  'clear-alarm': 'clear the alarm CORRUPT, if it is raised',
  'remove-member': 'remove from the cluster',
  stop: stepTexts.stop[0],
  'upload-data': stepTexts['upload-data'][0],
  'force-new-cluster': stepTexts['force-new-cluster'][0],
  'update-peer-url': stepTexts['update-peer-url'][0],
  'add-learner': 'add as a learner',
  start: stepTexts.start[0],
  verify: stepTexts.verify[0],
  promote: stepTexts.promote[0],
};

function sourceText(source: DataSource): string {
  if (source.kind === 'staged') return 'the snapshot of the interrupted restore';
  if (source.kind === 'member') return `the data of ${source.name}`;
  const { path, revision, keys } = source.backup;
  return `${path} (revision ${revision}, ${pluralize(keys, 'key')}; verified)`;
}

function describeStep(step: RecoveryStep): readonly [subjects: readonly string[], text: string] {
  const text = texts[step.kind];
  if (step.kind === 'stage-restore') return [step.members, `${text} ${sourceText(step.source)} into DIR/restored`];
  if (step.kind === 'update-plan' && step.members.length === 0) return [step.joining, 'mark as joining in the plan'];
  return ['peerUrls' in step ? step.peerUrls : step.members, text];
}

/** A numbered line for each run of steps on the same members. */
export function recoveryLines(steps: readonly RecoveryStep[]): readonly string[] {
  const lines: { readonly subjects: string; readonly actions: string[] }[] = [];
  for (const [names, text] of steps.map(describeStep)) {
    const subjects = names.join(', ');
    const last = lines.at(-1);
    const fits = last !== undefined && [...last.actions, text].join().length < 70;
    if (fits && last.subjects === subjects) last.actions.push(text);
    else lines.push({ subjects, actions: [text] });
  }
  return lines.map(({ subjects, actions }, at) => `${at + 1}. ${subjects}: ${actions.join(', ')}`);
}

export function describeLoss(steps: readonly RecoveryStep[]): string {
  const loss = possibleLoss(steps);
  switch (loss.kind) {
    case 'nothing':
      return 'nothing';
    case 'history':
      return 'the history of keys, but no current value';
    case 'apart':
      return `nothing that the cluster has; anything that is only on ${loss.names.join(', ')}`;
    case 'log':
      return `writes that had not reached ${loss.name}`;
    case 'member':
      return `writes that ${loss.name} has not applied`;
    case 'backup':
      return 'all writes since that backup';
    case 'staged':
      return 'all writes since that snapshot';
  }
}

export function summarizeProblem({ problem, subjects }: Recovery, { members }: ObservedCluster): string {
  const names = subjects.join(', ');
  switch (problem) {
    case 'interrupted':
      return subjects.length === 0
        ? 'an earlier start or recovery is unfinished'
        : `members of the plan are not in the cluster: ${names}`;
    case 'expired':
      return `certificates have expired: ${names}`;
    case 'stopped':
      return `members have their data, but do not serve: ${names}`;
    case 'moved':
      return `members have their data, but new addresses: ${names}`;
    case 'returned':
      return `hosts that were given up are back, and serve clients: ${names}`;
    case 'all-lost':
      if (members.some(({ state }) => state === 'present')) return chosenRestore;
      return members.some(({ state }) => state === 'unreachable')
        ? 'no member with usable data can be reached'
        : 'no member has usable data';
    case 'majority-lost':
      return `a majority of the members is lost; these are left: ${namesOf(members)
        .filter((name) => !subjects.includes(name))
        .join(', ')}`;
    case 'minority-lost':
      return `the cluster has a quorum, and goes on without the data of ${names}`;
    case 'diverged':
      return subjects.length === 0
        ? 'the alarm CORRUPT is raised, but all members have the same data'
        : `the data of ${names} differs from that of the others`;
    case 'full':
      return 'the store has reached its quota, and rejects writes';
  }
}

/** A line for each member about which something is known. */
export const memberLines = (members: ObservedCluster['members']): readonly string[] =>
  members.flatMap(({ name, why, stored }) => {
    const data =
      typeof stored === 'object'
        ? `revision ${stored.revision}, log entry ${stored.last.index} of term ${stored.last.term}`
        : undefined;
    const known = [data, why].filter((each) => each !== undefined);
    return known.length === 0 ? [] : [`  ${name}: ${known.join('; ')}`];
  });

/**
 * Names the members whose data a backup replaces. A restore does not download it, so only serving members have a
 * revision.
 * @param isConfirmed - Whether the steps follow without a question, so that advice would come too late.
 */
export function newerDataWarnings(
  steps: readonly RecoveryStep[],
  { members, clusters, isRestoring }: ObservedCluster,
  isConfirmed: boolean,
): readonly string[] {
  const loss = possibleLoss(steps);
  if (loss.kind !== 'backup') return [];
  const serving = clusters.flatMap((cluster) => cluster.serving);
  if (serving.length > 0) {
    const newer = serving.filter(({ revision }) => revision > loss.backup.revision);
    const names = newer.map(({ name, revision }) => `${name} (revision ${revision})`);
    return names.length === 0 ? [] : [`the data of ${names.join(', ')} is newer than the backup`];
  }
  const names = namesOf(members.filter(({ state }) => state === 'present'));
  if (names.length === 0) return [];
  // Even without --backup, an interrupted restore is finished, and the data of named members is given up.
  const isGivenUp =
    isRestoring ||
    steps.some((step) => step.kind === 'update-plan' && names.some((name) => step.members.includes(name)));
  const advice = isGivenUp || isConfirmed ? '' : `: to continue from it, run ${command('recover')} without --backup`;
  return [`the data of ${names.join(', ')} may be newer than the backup${advice}`];
}

/** What the operator has to know afterwards. */
export const recoveryWarnings = (steps: readonly RecoveryStep[]): readonly string[] =>
  steps.flatMap((step) => {
    if (step.kind !== 'update-plan' || step.abandoned.length === 0) return [];
    const hosts = `if the old hosts of ${step.abandoned.join(', ')} come back`;
    return step.canNotify
      ? `${hosts}, their members learn of their removal, and exit. Their peer certificates stay valid for that: revoke them once the hosts are wiped, or if they were stolen`
      : `${hosts}, they can serve old data to clients that still have their addresses: wipe them first`;
  });

/** The summary of a restore that no failure has made necessary. */
export const chosenRestore = 'this replaces the data of all members';
