import { parseAddress } from '../../address.ts';
import { withTimeout } from '../../deadline.ts';
import { ClusterError, type ClusterErrorCode, errorCodeFromMessage, messageOf, toGrpcStatus } from '../../errors.ts';
import { addedMemberId } from '../../members/members.ts';
import { checkMayAddVoter, checkMayPromote, checkMayRemoveVoter, majorityOf } from '../../members/reconfiguration.ts';
import { formatHexId, type MemberId } from '../../numbers.ts';
import type { Member, MemberChange } from '../../operations/action.ts';
import { bigIntToLong, toMemberId } from '../../wire/fields.ts';
import type { clusterMethods } from '../../wire/services.ts';
import type { CallContext, Handlers } from '../context.ts';
import type { ApiState } from '../state.ts';
import type { RequestRunner } from './request-runner.ts';

const memberMessage = ({ id, name, peerUrls, clientUrls, isLearner }: Member) => ({
  ID: bigIntToLong(id),
  name,
  peerURLs: [...peerUrls],
  clientURLs: [...clientUrls],
  isLearner,
});

/**
 * How long a leader tries to transfer leadership before its own removal. This disrupts clients less than a transfer
 * after the removal.
 */
const handOverMs = 2000;

/**
 * Patroni before 3.3.9, 4.0.8 and 4.1.1 lists the members before it signs in. etcd runs such a request as the user in
 * its own server certificate. Here, the caller acts as no user, and can only list the members.
 *
 * A token is ignored: after an outage, those releases send their expired token, and sign in again only once they have
 * the list.
 */
const isGatewayDiscovery = (context: CallContext): boolean => context.viaGateway && context.certificate !== undefined;

/** Implements etcdserverpb.Cluster. */
export function clusterHandlers(runner: RequestRunner): Handlers<typeof clusterMethods> {
  const { consensus, members, reconfiguration } = runner.state;
  const { strict, maxLearners } = reconfiguration;

  /** As in etcd, the header contains no revision, because members are not part of the store. */
  const answer = (all: readonly Member[]) => ({
    header: { ...runner.header(), revision: 0 },
    members: all.map(memberMessage),
  });

  async function change(action: MemberChange, context: CallContext): Promise<readonly Member[]> {
    const { result } = await runner.propose(action, 'members', context);
    return result.members;
  }

  async function promote(id: MemberId, context: CallContext): Promise<readonly Member[]> {
    await runner.checkAdmin(context);
    await reconfiguration.checkLearnerIsReady(id);
    if (strict) checkMayPromote(members.list());
    return change({ kind: 'member-promote', id, strict }, context);
  }

  return {
    async memberAdd({ peerURLs, isLearner = false }, context) {
      const peerUrls = peerUrlsOf(peerURLs);
      await runner.checkAdmin(context);
      if (strict && !isLearner) checkMayAddVoter(members.list());
      if (strict) checkQuorumAfterAdding(runner.state);
      const id = addedMemberId(peerUrls, reconfiguration.now());
      const all = await change({ kind: 'member-add', id, peerUrls, isLearner, maxLearners, strict }, context);
      if (!isLearner) reconfiguration.voterAdded?.(id);
      return { ...answer(all), member: memberMessage({ id, name: '', peerUrls, clientUrls: [], isLearner }) };
    },

    async memberRemove({ ID }, context) {
      const id = toMemberId(ID);
      await runner.checkAdmin(context);
      if (strict && members.member(id)?.isLearner !== true) {
        checkMayRemoveVoter(members.list(), id);
        checkQuorumAfterRemoving(runner.state, id);
      }
      await transferLeadershipFrom(runner.state, id, handOverMs, context.signal);
      return answer(await change({ kind: 'member-remove', id, strict }, context));
    },

    async memberUpdate({ ID, peerURLs }, context) {
      await runner.checkAdmin(context);
      const id = toMemberId(ID);
      // As in etcd, the member is checked before the URLs.
      if (members.member(id) === undefined)
        throw new ClusterError('member-not-found', `member ${formatHexId(id)} does not exist`);
      return answer(await change({ kind: 'member-update', id, peerUrls: peerUrlsOf(peerURLs) }, context));
    },

    async memberPromote({ ID }, context) {
      try {
        const all = await promote(toMemberId(ID), context);
        runner.state.metrics.promotions += 1;
        return answer(all);
      } catch (error) {
        runner.state.metrics.promotionFailed(promotionReason(error));
        throw error;
      }
    },

    async memberList({ linearizable }, context) {
      if (linearizable) await consensus.linearize(context.signal);
      if (!isGatewayDiscovery(context)) await runner.checkAuthenticated(context);
      return answer(members.list());
    },
  };
}

/** etcd's internal error texts, which its metrics use instead of those sent to clients. */
const insideTexts: Readonly<Partial<Record<ClusterErrorCode, string>>> = {
  'member-not-found': 'membership: ID not found',
  'not-learner': 'membership: can only promote a learner member',
  'permission-denied': 'auth: permission denied',
};

/** The reason for a failed promotion. It becomes a metric label, so it must come from a limited set of texts. */
function promotionReason(error: unknown): string {
  if (!(error instanceof ClusterError)) return 'internal error';
  const { text } = toGrpcStatus(error);
  return insideTexts[error.code] ?? (errorCodeFromMessage(text) === undefined ? error.code : text);
}

/**
 * Parses and sorts peer URLs, as etcd stores them.
 * @throws {@link ClusterError} `member-urls-refused`
 */
function peerUrlsOf(given: readonly string[] | null | undefined): readonly string[] {
  try {
    if (!given?.length) throw new ClusterError('invalid-argument', 'no valid URLs given');
    return given.map((url) => parseAddress(url).text).sort();
  } catch (cause) {
    const why = messageOf(cause);
    throw new ClusterError('member-urls-refused', why, { given, cause });
  }
}

/**
 * Transfers leadership away from a member that is about to stop, so that the cluster need not wait for an election
 * timeout. Does nothing if the member is not the leader.
 * @param patienceMs - how long to try; after that, an election chooses the next leader
 */
export async function transferLeadershipFrom(
  state: HealthState,
  leaving: MemberId,
  patienceMs: number,
  signal = new AbortController().signal,
): Promise<void> {
  const { consensus } = state;
  if (consensus.status().leader !== leaving) return;
  const successor = pickTransferee(state, leaving);
  if (successor === undefined) return;
  await withTimeout(patienceMs, signal, (late) => consensus.moveLeader(successor, late)).catch(() => {});
}

// etcd's checks of membership changes that depend on this member's connections. A majority must have been connected for
// `healthyMs`, so that the change does not cost the quorum.

const healthyMs = 5000;

type HealthState = Pick<ApiState, 'consensus' | 'members' | 'reconfiguration'>;

const votersOf = ({ members }: HealthState) => members.list().filter(({ isLearner }) => !isLearner);

/** How long a member has been connected. The local member always counts as connected. */
function connectedMs({ consensus, reconfiguration }: HealthState, id: MemberId): number {
  return id === consensus.status().memberId ? Number.POSITIVE_INFINITY : reconfiguration.connectedMs(id);
}

const connected = (state: HealthState): number =>
  votersOf(state).filter(({ id }) => connectedMs(state, id) > healthyMs).length;

/**
 * The new member counts as disconnected. A single member may always add a second one.
 * @throws {@link ClusterError} `unhealthy`
 */
function checkQuorumAfterAdding(state: HealthState): void {
  const voters = votersOf(state).length;
  if (voters > 1 && connected(state) < majorityOf(voters + 1)) throw unhealthy(connected(state), voters);
}

/**
 * Removing a disconnected member is always allowed.
 * @throws {@link ClusterError} `unhealthy`
 */
function checkQuorumAfterRemoving(state: HealthState, id: MemberId): void {
  if (connectedMs(state, id) === 0) return;
  const voters = votersOf(state).length;
  if (connected(state) - 1 < majorityOf(voters - 1)) throw unhealthy(connected(state), voters);
}

/** The best successor of `leader`: the voter with the longest connection. */
export function pickTransferee(state: HealthState, leader: MemberId): MemberId | undefined {
  const others = votersOf(state).filter(({ id }) => id !== leader && connectedMs(state, id) > 0);
  return others.sort((a, b) => connectedMs(state, b.id) - connectedMs(state, a.id))[0]?.id;
}

const unhealthy = (reached: number, voters: number): ClusterError =>
  new ClusterError('unhealthy', `${reached} of ${voters} voting members have been connected for ${healthyMs} ms`);
