// The repairs of a cluster that does not serve: a restart if a majority has its data, else a rebuild from the most
// recent data, else a restore. Pure.

import { quorumSize } from '../../../plan/plan.ts';
import {
  hasFiles,
  hasWrites,
  refuseAny,
  refuseSplitBrain,
  refuseToDiscard,
  refuseUndecidedHosts,
  refuseUnusableDisks,
  requireData,
  storedData,
} from './guards.ts';
import {
  compareLogs,
  findListed,
  type ListedMember,
  type MemberState,
  namesOf,
  type RecoveryDecision,
  recovery,
  refusal,
  type StoredData,
  votersOf,
} from './model.ts';
import { copySteps, rebuildSteps, restoreSteps, type Situation, startSteps } from './steps.ts';

type Members = readonly MemberState[];

interface Survivor {
  readonly member: MemberState;
  readonly data: StoredData;
}

/** The most up to date first, of the cluster that most of them belong to. */
function rankSurvivors(members: Members): readonly Survivor[] {
  const all = members.flatMap((member) => {
    const data = storedData(member);
    return data === undefined ? [] : [{ member, data }];
  });
  const peers = ({ data }: Survivor): Survivor[] => all.filter((each) => each.data.clusterId === data.clusterId);
  const [largest = []] = all.map(peers).sort((a, b) => b.length - a.length);
  return largest.sort((a, b) => compareLogs(b.data.last, a.data.last) || b.data.revision - a.data.revision);
}

/** The data knows the voters better than the plan, which an operator or an interrupted command may have changed. */
function votersAccordingTo({ members }: Situation, data: StoredData | undefined): readonly ListedMember[] {
  const listed = votersOf(data?.members ?? []);
  return listed.length > 0 ? listed : members.map(({ name, peerUrl }) => ({ name, peerUrl, isLearner: false }));
}

/** Undefined unless these members can elect a leader as they are. */
function planRestart(situation: Situation, candidates: Members): RecoveryDecision | undefined {
  const [best] = rankSurvivors(candidates.filter(({ state }) => state === 'present'));
  const voters = votersAccordingTo(situation, best?.data);
  const startable = candidates.filter(
    (member) =>
      (member.state === 'present' || member.state === 'never-started') &&
      [undefined, best?.data.clusterId].includes(storedData(member)?.clusterId) &&
      findListed(voters, member)?.peerUrl === member.peerUrl,
  );
  const needed = quorumSize(voters.length);
  if (startable.length < needed) return undefined;
  const withSpace = startable.filter(({ isDiskFull }) => isDiskFull !== true);
  if (withSpace.length >= needed) return recovery('stopped', namesOf(withSpace), startSteps(withSpace));
  return refuseAny(
    'disk-full',
    startable.filter((member) => !withSpace.includes(member)),
  );
}

const refuseNewCluster = (situation: Situation): RecoveryDecision | undefined =>
  refuseSplitBrain(situation) ??
  refuseUndecidedHosts(situation, situation.members) ??
  refuseUnusableDisks(situation, situation.members);

export function planWithoutQuorum(situation: Situation): RecoveryDecision {
  const { members, named, onlyNamed, clusters } = situation;
  const unnamed = members.filter(({ name }) => !named.has(name));
  // `member replace` is not a decision to lose writes: its member is started, or compared, like the others.
  const protectedMembers = onlyNamed ? members : unnamed;
  // The survivor of an interrupted recovery is a majority by itself, but must not serve before its access is corrected.
  const restart = (): RecoveryDecision | undefined =>
    clusters.length > 0 || situation.mustRaiseRevision
      ? undefined
      : (planRestart(situation, unnamed) ?? planRestart(situation, protectedMembers));
  return requireData(protectedMembers) ?? restart() ?? planRebuild(situation, unnamed, protectedMembers);
}

function planRebuild(situation: Situation, unnamed: Members, protectedMembers: Members): RecoveryDecision {
  const intact = rankSurvivors(unnamed.filter(({ state }) => state === 'present'));
  // A member also exits if the others have lost what it has. By naming them, the operator chooses its data.
  const ranked = intact.length > 0 || situation.named.size === 0 ? intact : rankSurvivors(unnamed.filter(hasWrites));
  const [first] = ranked;
  if (first === undefined) return situation.onlyNamed ? refusal('needs-recover', []) : planRestore(situation);

  const { member: best, data } = first;
  const survivors = ranked.map(({ member }) => member);
  const listed = data.members.length > 0 ? data.members : votersAccordingTo(situation, data);
  const moved = survivors.filter((member) => (findListed(listed, member) ?? member).peerUrl !== member.peerUrl);
  const rebuild = { best, survivors, isMoved: moved.includes(best) };
  // A learner can't become the only voter.
  const canForce = situation.control === 'full' && findListed(listed, best)?.isLearner === false;
  const steps = canForce ? rebuildSteps(situation, rebuild) : copySteps(situation, rebuild);
  const isMove = moved.length > 0 && survivors.length >= quorumSize(votersOf(listed).length);
  const lost = situation.members.filter((member) => !survivors.includes(member));
  const isBehind = (other: StoredData): boolean =>
    compareLogs(other.last, data.last) > 0 || (other.last.term !== data.last.term && other.revision > data.revision);
  return (
    refuseNewCluster(situation) ??
    refuseToDiscard(
      protectedMembers.filter((member) => member !== best),
      { names: [best.name], clusterId: data.clusterId, isBehind },
    ) ??
    (isMove ? recovery('moved', namesOf(moved), steps) : recovery('majority-lost', namesOf(lost), steps))
  );
}

export function planRestore(situation: Situation): RecoveryDecision {
  const { members, named, restores, isRestoring, backup } = situation;
  const refused = refuseNewCluster(situation);
  if (refused !== undefined) return refused;
  if (isRestoring && !restores) return recovery('interrupted', [], restoreSteps(situation, { kind: 'staged' }));
  if (backup === undefined) return { kind: 'needs-backup' };
  // A backup has no log to compare with theirs.
  const unnamed = restores ? [] : members.filter((member) => !named.has(member.name) && hasFiles(member));
  return (
    refuseToDiscard(unnamed, {
      names: [],
      clusterId: undefined,
      isBehind: () => true,
    }) ?? recovery('all-lost', namesOf(members), restoreSteps(situation, { kind: 'backup', backup }))
  );
}
