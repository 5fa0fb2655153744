import { ClusterError } from '../errors.ts';
import { formatHexId, type MemberId } from '../numbers.ts';
import type { Member, MemberChange } from '../operations/action.ts';

// The checks that etcd makes on membership changes, based on the member list alone. All throw ClusterError.

export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;
const isVoter = ({ isLearner }: Member): boolean => !isLearner;
const isStarted = ({ name }: Member): boolean => name !== '';

export function requireMember(members: readonly Member[], id: MemberId): Member {
  const member = members.find((one) => one.id === id);
  if (member !== undefined) return member;
  throw new ClusterError('member-not-found', `no member has the id ${formatHexId(id)}`, { id: formatHexId(id) });
}

function checkUrlsAreFree(members: readonly Member[], urls: readonly string[]): void {
  const taken = new Set(members.flatMap(({ peerUrls }) => peerUrls));
  const url = urls.find((one) => taken.has(one));
  if (url !== undefined)
    throw new ClusterError('peer-url-exists', `peer URL ${url} belongs to another member`, { url });
}

function checkLearners(members: readonly Member[], maxLearners: number): void {
  const learners = members.filter(({ isLearner }) => isLearner).length;
  if (learners < maxLearners) return;
  throw new ClusterError('too-many-learners', `there are ${learners} learners; the limit is ${maxLearners}`);
}

/** A voter that has not started counts for the majority but cannot vote. Adding a second member is always allowed. */
export function checkMayAddVoter(members: readonly Member[]): void {
  const voters = members.filter(isVoter);
  const started = voters.filter(isStarted).length;
  if (voters.length === 1 && started === 1) return;
  assertMajority(started, voters.length + 1);
}

/** The learner is connected to its leader, so it counts as started. */
export function checkMayPromote(members: readonly Member[]): void {
  const voters = members.filter(isVoter);
  assertMajority(voters.filter(isStarted).length + 1, voters.length + 1);
}

export function checkMayRemoveVoter(members: readonly Member[], id: MemberId): void {
  const rest = members.filter((member) => isVoter(member) && member.id !== id);
  assertMajority(rest.filter(isStarted).length, rest.length);
}

/** Checked even without `strict`: a cluster without a voter could never add a member again. */
function checkVoterRemains(members: readonly Member[], id: MemberId): void {
  if (members.some((member) => isVoter(member) && member.id !== id)) return;
  throw new ClusterError('not-enough-started', `${formatHexId(id)} is the last voting member`, { id: formatHexId(id) });
}

function assertMajority(started: number, voters: number): void {
  if (started >= majorityOf(voters)) return;
  const message = `only ${started} of ${voters} voting members would be started, which is not a majority`;
  throw new ClusterError('not-enough-started', message, { started, voters });
}

/**
 * The members after a change.
 * @param removed - ids that must not return
 */
export function applyMemberChange(
  members: readonly Member[],
  removed: ReadonlySet<MemberId>,
  change: MemberChange,
): readonly Member[] {
  const { id } = change;
  // etcd treats a removed id as if it had never existed.
  if (change.kind !== 'member-keep' && removed.has(id))
    throw new ClusterError('member-not-found', `member ${formatHexId(id)} was removed and cannot return`, {
      id: formatHexId(id),
    });
  if (change.kind === 'member-add') return [...members, memberAdded(members, change)];
  const member = requireMember(members, id);
  const others = members.filter((one) => one !== member);
  switch (change.kind) {
    case 'member-remove':
      if (isVoter(member)) checkVoterRemains(members, id);
      if (isVoter(member) && change.strict) checkMayRemoveVoter(members, id);
      return others;
    // A learner stays a learner; etcd 3.4 and 3.5 made it a voter here.
    case 'member-update':
      checkUrlsAreFree(others, change.peerUrls);
      return [...others, { ...member, peerUrls: change.peerUrls }];
    case 'member-promote':
      if (isVoter(member))
        throw new ClusterError('not-learner', `member ${formatHexId(id)} is a voter already`, { id: formatHexId(id) });
      if (change.strict) checkMayPromote(members);
      return [...others, { ...member, isLearner: false }];
    case 'member-keep':
      return [{ ...member, isLearner: false }];
  }
}

function memberAdded(
  members: readonly Member[],
  { id, peerUrls, isLearner, maxLearners, strict }: Extract<MemberChange, { kind: 'member-add' }>,
): Member {
  if (members.some((member) => member.id === id))
    throw new ClusterError('member-exists', `member ${formatHexId(id)} already exists`, { id: formatHexId(id) });
  checkUrlsAreFree(members, peerUrls);
  if (isLearner) checkLearners(members, maxLearners);
  else if (strict) checkMayAddVoter(members);
  return { id, name: '', peerUrls, clientUrls: [], isLearner };
}
