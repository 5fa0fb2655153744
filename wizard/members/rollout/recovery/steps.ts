// The order of the steps of each repair. Pure.
//
// A command may be killed after any step, and the next one knows only what it observes. So nothing is stopped before
// all checks have passed, and old data is moved aside before the cluster that replaces it starts.

import {
  type DataSource,
  findListed,
  type LiveCluster,
  type MemberState,
  namesOf,
  type ObservedCluster,
  type PlainAction,
  type RecoveryAction,
  type RecoveryChoices,
  type RecoveryStep,
  strayEntries,
} from './model.ts';

export interface Situation extends ObservedCluster, RecoveryChoices {}

type Members = readonly MemberState[];

/** These actions in turn, each for all the members. None without members. */
export const stepsFor = (
  members: Members,
  ...actions: readonly (PlainAction['kind'] | RecoveryAction)[]
): RecoveryStep[] =>
  members.length === 0
    ? []
    : actions.map((action) => ({
        ...(typeof action === 'string' ? { kind: action } : action),
        members: namesOf(members),
      }));

export const isReachable = ({ state }: MemberState): boolean => state !== 'unreachable';

const staying = ({ named }: Situation, members: Members): Members =>
  members.filter(({ name }) => named.get(name) !== 'dropped');

export const leavesHost = ({ named }: Situation, { name }: MemberState): boolean =>
  (named.get(name) ?? 'same-host') !== 'same-host';

/** A new host may still have data from an earlier time as this member. */
const prepareHosts = (situation: Situation, members: Members): RecoveryStep[] => [
  ...stepsFor(staying(situation, members), 'check-hosts'),
  ...stepsFor(
    members.filter(({ name }) => situation.named.get(name) === 'other-host'),
    'clear-new-host',
  ),
];

function discardData(situation: Situation, members: Members): RecoveryStep[] {
  const reachable = members.filter(isReachable);
  return [
    ...stepsFor(reachable, 'archive-data'),
    ...stepsFor(
      reachable.filter((member) => leavesHost(situation, member)),
      'uninstall',
    ),
  ];
}

/** @param oldCluster - what becomes of members that return with their data */
function updatePlan(
  situation: Situation,
  members: Members,
  oldCluster: 'removed' | 'notified' | 'left',
): RecoveryStep[] {
  if (members.length === 0) return [];
  const replaced = members.filter(({ name, state }) => situation.named.has(name) || state !== 'present');
  return [
    {
      kind: 'update-plan',
      members: namesOf(replaced),
      joining: namesOf(staying(situation, members)),
      abandoned: oldCluster === 'removed' ? [] : namesOf(members.filter((member) => !isReachable(member))),
      canNotify: oldCluster === 'notified',
    },
  ];
}

/** A cluster accepts one learner at a time. */
const join = (situation: Situation, members: Members): RecoveryStep[] => [
  ...stepsFor(staying(situation, members), 'install'),
  ...staying(situation, members).flatMap((member) => stepsFor([member], 'add-learner', 'start', 'verify', 'promote')),
  ...stepsFor(staying(situation, situation.members), 'deliver'),
];

/** @param moved - those that the running cluster knows by another address */
export function startSteps(members: Members, moved: Members = []): RecoveryStep[] {
  const installed = members.filter((member) => moved.includes(member) || member.state === 'never-started');
  return [
    ...stepsFor(installed, 'check-hosts', 'install'),
    ...stepsFor(
      members.filter((member) => !installed.includes(member)),
      'upload-certificates',
    ),
    ...stepsFor(moved, 'update-peer-url'),
    ...stepsFor(members, 'start', 'verify', 'apply-access'),
  ];
}

/** Replaces members of a cluster that keeps its quorum. It accepts no new member while another one is missing. */
export function replaceSteps(situation: Situation, cluster: LiveCluster, leaving: Members): RecoveryStep[] {
  const serving = (isServing: boolean): Members =>
    leaving.filter((member) => findListed(cluster.members, member)?.isServing === isServing);
  const peerUrls = strayEntries(cluster, situation.members)
    .filter(({ name, isLearner }) => name === '' && isLearner)
    .map(({ peerUrl }) => peerUrl);
  const removals: RecoveryStep[] = [
    ...(peerUrls.length === 0 ? [] : [{ kind: 'remove-learner', members: [], peerUrls } as const]),
    ...stepsFor(serving(false), 'remove-member'),
    ...stepsFor(serving(true), 'remove-member'),
  ];
  const update = updatePlan(situation, leaving, 'removed');
  if (situation.control === 'none') return [...removals, ...update, ...stepsFor(leaving, 'add-learner')];
  return [
    ...prepareHosts(situation, leaving),
    ...removals,
    ...discardData(situation, leaving),
    ...update,
    ...join(situation, leaving),
  ];
}

const useRestoredData = (situation: Situation): RecoveryStep[] =>
  stepsFor(
    staying(situation, situation.members),
    'install',
    'upload-data',
    'replace-data',
    'start',
    'verify',
    'deliver',
  );

function giveUpNamed(situation: Situation): RecoveryStep[] {
  const named = situation.members.filter(({ name }) => situation.named.has(name));
  return [
    ...discardData(
      situation,
      named.filter((member) => leavesHost(situation, member)),
    ),
    ...updatePlan(situation, named, 'left'),
  ];
}

export const restoreSteps = (situation: Situation, source: DataSource): RecoveryStep[] => [
  ...stepsFor(staying(situation, situation.members), { kind: 'stage-restore', source }),
  ...prepareHosts(situation, situation.members),
  ...giveUpNamed(situation),
  ...useRestoredData(situation),
];

export interface Rebuild {
  readonly best: MemberState;
  /** The members that have usable data, including the best. */
  readonly survivors: Members;
  readonly isMoved: boolean;
}

const stopAndSave = (
  { members }: Situation,
  { best, survivors }: Pick<Rebuild, 'best' | 'survivors'>,
): RecoveryStep[] => [
  ...stepsFor(members.filter(isReachable), 'stop'),
  ...stepsFor(survivors, { kind: 'save-data', keeps: best.name }),
];

/** Gives all members a copy of one member's store, without the rest of its log. */
export function copySteps(situation: Situation, rebuild: Pick<Rebuild, 'best' | 'survivors'>): RecoveryStep[] {
  const source = { kind: 'member', name: rebuild.best.name } as const;
  return [
    ...prepareHosts(situation, situation.members),
    ...stopAndSave(situation, rebuild),
    ...stepsFor(staying(situation, situation.members), { kind: 'stage-restore', source }),
    ...giveUpNamed(situation),
    ...useRestoredData(situation),
  ];
}

/**
 * One member becomes a cluster of its own, in order to apply its whole log. All members then get a copy of its store,
 * because only a restore can raise the revision, and correct access that the member has missed.
 */
export function rebuildSteps(situation: Situation, rebuild: Rebuild): RecoveryStep[] {
  const { best, isMoved } = rebuild;
  const others = situation.members.filter((member) => member !== best);
  const source = { kind: 'member', name: best.name } as const;
  return [
    ...prepareHosts(situation, situation.members),
    ...stopAndSave(situation, rebuild),
    ...discardData(situation, others),
    ...updatePlan(situation, others, isMoved ? 'left' : 'notified'),
    ...stepsFor([best], isMoved ? 'install' : 'upload-certificates', 'force-new-cluster', 'stop'),
    ...stepsFor(staying(situation, situation.members), { kind: 'stage-restore', source }),
    ...useRestoredData(situation),
  ];
}
