// The repairs of a cluster that serves. Pure.

import { quorumSize } from '../../../plan/plan.ts';
import { refuseAny, refuseSplitBrain, refuseToDiscard, refuseUndecidedHosts, refuseUnusableDisks } from './guards.ts';
import {
  findListed,
  type LiveCluster,
  type MemberState,
  namesOf,
  type Problem,
  type RecoveryDecision,
  recovery,
  refusal,
  type ServingMember,
  strayEntries,
  votersOf,
} from './model.ts';
import { copySteps, replaceSteps, type Situation, startSteps, stepsFor } from './steps.ts';

type Members = readonly MemberState[];

const serves = ({ serving }: LiveCluster, { name }: MemberState): boolean => namesOf(serving).includes(name);

const isMoved = (cluster: LiveCluster, member: MemberState): boolean =>
  findListed(cluster.members, member)?.peerUrl !== member.peerUrl;

const isVoter = (cluster: LiveCluster, member: MemberState): boolean =>
  findListed(cluster.members, member)?.isLearner === false;

const unnamedMembers = ({ members, named }: Situation): Members => members.filter(({ name }) => !named.has(name));

/** The members that serve, and that the operator has not named for replacement. */
const keptMembers = (situation: Situation, cluster: LiveCluster): Members =>
  unnamedMembers(situation).filter((member) => serves(cluster, member));

const keptVoters = (situation: Situation, cluster: LiveCluster): Members =>
  keptMembers(situation, cluster).filter((member) => isVoter(cluster, member));

/** The first repair that applies. */
export function planWithQuorum(situation: Situation, cluster: LiveCluster): RecoveryDecision {
  return (
    planForStopped(situation, cluster) ??
    planForInterrupted(situation, cluster) ??
    planForLeaving(situation, cluster) ??
    (situation.onlyNamed ? { kind: 'healthy' } : planForData(situation, cluster))
  );
}

/** Starts the voters that only have to be started. */
function planForStopped(situation: Situation, cluster: LiveCluster): RecoveryDecision | undefined {
  const stopped = unnamedMembers(situation).filter((member) => {
    const { isLearner, isServing } = findListed(cluster.members, member) ?? {};
    return isLearner === false && !isServing && (member.state === 'present' || member.state === 'never-started');
  });
  if (stopped.length === 0) return undefined;
  const moved = stopped.filter((member) => isMoved(cluster, member));
  const problem = moved.length > 0 ? 'moved' : 'stopped';
  const subjects = moved.length > 0 ? moved : stopped;
  return refuseUnusableDisks(situation, stopped) ?? recovery(problem, namesOf(subjects), startSteps(stopped, moved));
}

/** Finishes what an earlier command has begun. */
function planForInterrupted(situation: Situation, cluster: LiveCluster): RecoveryDecision | undefined {
  const voters = keptVoters(situation, cluster);
  if (situation.mustRaiseRevision && votersOf(cluster.members).length === 1)
    return planCopy(situation, cluster, voters, 'interrupted');
  const kept = keptMembers(situation, cluster);
  const moved = kept.filter((member) => isMoved(cluster, member));
  const learners = kept.filter((member) => !voters.includes(member));
  const appliesAccess = cluster.hasPendingAccess && cluster.alarms.length === 0;
  const steps = [
    ...stepsFor(moved, 'update-peer-url'),
    ...stepsFor(appliesAccess ? voters : [], 'apply-access'),
    ...stepsFor(learners, 'promote'),
  ];
  return steps.length > 0 ? recovery('interrupted', [], steps) : undefined;
}

/** Replaces the members that the operator has named, and those that do not serve. */
function planForLeaving(situation: Situation, cluster: LiveCluster): RecoveryDecision | undefined {
  const { members, named, onlyNamed } = situation;
  const silent = unnamedMembers(situation).filter((member) => !serves(cluster, member));
  const missing = onlyNamed ? silent.filter((member) => findListed(cluster.members, member) !== undefined) : silent;
  const leaving = members.filter((member) => named.has(member.name) || missing.includes(member));
  if (leaving.length === 0) return undefined;
  if (onlyNamed && missing.length > 0) return refusal('needs-recover', namesOf(missing));

  // New members may replay the log, which would give them the data of the majority again.
  const voters = keptVoters(situation, cluster);
  const outvoted = namesOf(outvotedMembers(cluster));
  if (!onlyNamed && voters.every(({ name }) => outvoted.includes(name)))
    return planCopy(situation, cluster, voters, 'diverged');

  const isUnfinished = named.size === 0 && !leaving.some((member) => isVoter(cluster, member));
  const problem = isUnfinished ? 'interrupted' : 'minority-lost';
  return (
    refuseHiddenMajority(cluster) ??
    refuseUnplanned(situation, cluster) ??
    refuseToReplace(situation, cluster, leaving) ??
    recovery(problem, namesOf(leaving), replaceSteps(situation, cluster, leaving))
  );
}

function refuseUnplanned({ members }: Situation, cluster: LiveCluster): RecoveryDecision | undefined {
  const strays = namesOf(strayEntries(cluster, members)).filter((name) => name !== '');
  return strays.length > 0 ? refusal('unplanned', strays) : undefined;
}

/** The quorum then depends on members that this machine can't see. */
function refuseHiddenMajority({ members }: LiveCluster): RecoveryDecision | undefined {
  const voters = votersOf(members);
  const hidden = voters.filter(({ isServing }) => !isServing);
  return voters.length - hidden.length < quorumSize(voters.length) ? refusal('cut-off', namesOf(hidden)) : undefined;
}

function refuseToReplace(situation: Situation, cluster: LiveCluster, members: Members): RecoveryDecision | undefined {
  const revision = Math.max(...cluster.serving.map((each) => each.revision));
  // A learner has only what it has copied.
  const compared = members.filter(
    (member) =>
      !situation.named.has(member.name) &&
      !serves(cluster, member) &&
      findListed(cluster.members, member)?.isLearner !== true,
  );
  return (
    refuseUndecidedHosts(situation, members) ??
    refuseUnusableDisks(situation, members) ??
    refuseToDiscard(compared, {
      names: namesOf(cluster.serving),
      clusterId: cluster.id,
      isBehind: (stored) => stored.revision > revision,
    })
  );
}

function planCopy(situation: Situation, cluster: LiveCluster, survivors: Members, problem: Problem): RecoveryDecision {
  const [best] = survivors;
  if (best === undefined || situation.onlyNamed) return refusal('needs-recover', []);
  const others = situation.members.filter((member) => !survivors.includes(member));
  const hashes = new Set(
    cluster.serving.filter(({ name }) => namesOf(survivors).includes(name)).map(({ hash }) => hash),
  );
  return (
    refuseAny('no-agreement', hashes.size > 1 ? survivors : []) ??
    refuseSplitBrain(situation) ??
    refuseToReplace(situation, cluster, situation.members) ??
    recovery(problem, namesOf(others), copySteps(situation, { best, survivors }))
  );
}

/** The members whose keys differ from another member's, and are not those of a majority. */
function outvotedMembers({ serving, members }: LiveCluster): readonly ServingMember[] {
  const hashed = serving.filter(({ hash }) => hash !== undefined);
  const needed = Math.min(hashed.length, quorumSize(votersOf(members).length));
  return hashed.filter(({ hash }) => hashed.filter((each) => each.hash === hash).length < needed);
}

/** All members serve. */
function planForData(situation: Situation, cluster: LiveCluster): RecoveryDecision {
  const outvoted = outvotedMembers(cluster);
  if (outvoted.length === 0 && !cluster.alarms.includes('CORRUPT')) return planForSpace(situation, cluster);
  const majority = cluster.serving.filter((each) => each.hash !== undefined && !outvoted.includes(each));
  if (outvoted.length > 0 && majority.length === 0) return refusal('no-agreement', namesOf(outvoted));
  // A majority may have lost writes together, as after a rollback of their disks.
  const hasMoreWrites = (one: ServingMember): boolean =>
    majority.some((other) => one.revision > other.revision && one.appliedIndex <= other.appliedIndex);
  if (outvoted.some(hasMoreWrites)) return refusal('majority-behind', namesOf(outvoted), namesOf(majority));

  const names = namesOf(outvoted.length > 0 ? outvoted : cluster.serving.filter(({ isAccused }) => isAccused));
  const wrong = situation.members.filter(({ name }) => names.includes(name));
  const right = situation.members.filter((member) => !wrong.includes(member));
  if (right.length === 0) return refusal('no-agreement', names);
  return (
    refuseToReplace(situation, cluster, wrong) ??
    recovery('diverged', names, [
      ...stepsFor(right, 'save-snapshot'),
      ...(wrong.length === 0 ? [] : replaceSteps(situation, cluster, wrong)),
      ...stepsFor(right, 'clear-alarm'),
    ])
  );
}

const planForSpace = ({ members }: Situation, { alarms }: LiveCluster): RecoveryDecision =>
  alarms.includes('NOSPACE')
    ? recovery('full', [], stepsFor(members, 'save-snapshot', 'reclaim-space'))
    : { kind: 'healthy' };

/** Only what the store's API can do. */
export function planForUnmanaged(situation: Situation, cluster: LiveCluster | undefined): RecoveryDecision {
  const { members, named, onlyNamed } = situation;
  const silent = members.filter((member) => cluster === undefined || !serves(cluster, member));
  if (cluster === undefined) return refusal('not-managed', namesOf(silent));
  if (!onlyNamed) return refuseAny('not-managed', silent) ?? planForSpace(situation, cluster);
  const leaving = members.filter(({ name }) => named.has(name));
  return leaving.length === 0
    ? { kind: 'healthy' }
    : recovery('minority-lost', namesOf(leaving), replaceSteps(situation, cluster, leaving));
}
