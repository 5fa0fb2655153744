import { ClusterError, type ClusterErrorCode, type EtcdClient, formatHexId, type MemberInfo } from '#cluster';
import type { Member } from '../../plan/plan.ts';
import { peerUrl, quorumSize } from '../../plan/plan.ts';
import { successfulResults } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { beginWork } from '../../util/errors/work.ts';
import { pluralize } from '../../util/format.ts';
import { again, poll } from '../../util/poll.ts';
import { hasPeerUrlOf, listEntryOf, occupantOf } from './member-match.ts';
import { isLeader, respondingMembers } from './survey.ts';

/** The endpoint of the leader; undefined if there is none. */
export const findLeader = async (client: EtcdClient, signal: AbortSignal): Promise<string | undefined> =>
  (await respondingMembers(client, signal)).find(isLeader)?.endpoint;

/**
 * Checks that the remaining members have a quorum without one of them.
 * @throws {@link WizardError} `unhealthy` if not
 */
export async function checkQuorumWithout(
  client: EtcdClient,
  members: readonly MemberInfo[],
  { id, learner }: MemberInfo,
  { signal, startCommand }: { readonly signal: AbortSignal; readonly startCommand: string },
): Promise<void> {
  const rest = members.filter((each) => !each.learner && each.id !== id);
  if (rest.length === 0)
    throw new WizardError('unhealthy', "can't remove the last voter", { hint: 'add another member first' });
  if (learner) return;
  const responding = (await respondingMembers(client, signal)).map(({ status }) => status.header.memberId);
  const healthy = rest.filter((each) => responding.includes(each.id)).length;
  const needed = quorumSize(rest.length);
  if (healthy >= needed) return;
  const what = `the cluster would lose quorum: ${healthy} of ${pluralize(rest.length, 'other voter')} ${healthy === 1 ? 'responds' : 'respond'}, and it needs ${needed}`;
  throw new WizardError('unhealthy', what, {
    hint: [
      {
        text: `start the stopped members with ${startCommand}, then run the same command again; if they are lost`,
        command: ['recover'],
      },
    ],
  });
}

const transferTimeoutMs = 10_000;

/**
 * If the member leads, hands that over to the most up-to-date voter. Otherwise its removal stops all writes until the
 * others have noticed it and held an election. That is also all that a failure costs, so it is ignored.
 */
export async function handOverLeadership(client: EtcdClient, { id }: MemberInfo, signal: AbortSignal): Promise<void> {
  const responding = await respondingMembers(client, signal);
  const leader = responding.find((each) => isLeader(each) && each.status.leader === id);
  const voters = responding.filter(({ status }) => !status.learner && status.header.memberId !== id);
  const [successor] = voters.toSorted((a, b) => b.status.index - a.status.index);
  if (leader === undefined || successor === undefined) return;
  const options = { signal, timeoutMs: transferTimeoutMs };
  await successfulResults([client.moveLeader(leader.endpoint, successor.status.header.memberId, options)], signal);
}

/** Members refuse changes for five seconds after they connect, and an election takes a moment. */
const timeoutMs = 30_000;
const pauseMs = 500;

/** Errors that a retry may overcome. */
const temporary: ReadonlySet<ClusterErrorCode> = new Set([
  ...(['unhealthy', 'timeout', 'no-leader', 'leader-changed', 'connection-failed'] as const),
  ...(['timeout-leader-failure', 'timeout-connection-lost', 'stopped'] as const),
]);

export interface RetryOptions {
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

/**
 * Makes a change to the cluster, with retries for up to 30 s. Checks `isDone` before each attempt, because a request
 * that timed out may have succeeded.
 * @throws {@link ClusterError}
 */
export async function retryUntil(
  isDone: () => Promise<boolean>,
  change: () => Promise<unknown>,
  { signal, progress }: RetryOptions,
): Promise<void> {
  let wasReached = false;
  await poll({ intervalMs: pauseMs, timeoutMs, signal }, async (isLate) => {
    try {
      if (await isDone()) return undefined;
      wasReached = true;
      return await change();
    } catch (error) {
      const isTemporary = error instanceof ClusterError && temporary.has(error.code) && !signal.aborted;
      // A cluster that never answered is stopped.
      const isStopped = !wasReached && error instanceof ClusterError && error.code === 'connection-failed';
      if (!isTemporary || isStopped || isLate()) throw error;
      progress(`waiting: ${error.message}`);
      return again;
    }
  });
}

/**
 * Updates the members' peer URLs in the cluster.
 * @throws {@link ClusterError}
 */
export async function updatePeerUrls(
  client: EtcdClient,
  members: readonly Member[],
  options: RetryOptions,
): Promise<void> {
  const { signal, progress } = options;
  const outdated = async () => {
    const list = await client.memberList({ signal });
    return members.flatMap((member) => {
      const entry = listEntryOf(list, member);
      return entry === undefined || hasPeerUrlOf(entry, member) ? [] : [{ ...entry, url: peerUrl(member) }];
    });
  };
  const update = async (): Promise<void> => {
    for (const { id, name, url } of await outdated()) {
      progress(`updating the peer URL of ${name} to ${url}`);
      await client.memberUpdate(id, [url], { signal });
    }
  };
  await retryUntil(async () => (await outdated()).length === 0, update, options);
}

const promotionTimeoutMs = 120_000;
const promotionPollMs = 200;

/**
 * Promotes a learner to a voter if it is up to date.
 * @returns whether it is a voter now
 * @throws {@link WizardError} `unhealthy`
 * @throws {@link ClusterError}
 */
export async function tryPromote(client: EtcdClient, member: Member, signal: AbortSignal): Promise<boolean> {
  try {
    const live = occupantOf(await client.memberList({ signal }), member);
    if (live === undefined) throw new WizardError('unhealthy', `${member.name} is no longer a member of the cluster`);
    if (!live.learner) return true;
    const leader = await findLeader(client, signal);
    if (leader !== undefined) await client.memberPromote(leader, live.id, { signal });
    return leader !== undefined;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    if (error.code === 'not-learner') return true;
    if (['learner-not-ready', 'unhealthy', 'timeout', 'no-leader', 'not-leader'].includes(error.code)) return false;
    throw error;
  }
}

/**
 * Waits until a learner has copied the data, and promotes it.
 * @throws The errors of `tryPromote`
 */
export async function promoteLearner(
  client: EtcdClient,
  member: Member,
  { signal, progress }: RetryOptions,
): Promise<void> {
  await poll({ intervalMs: promotionPollMs, timeoutMs: promotionTimeoutMs, signal }, async (isLate) => {
    if (await tryPromote(client, member, signal)) return undefined;
    if (isLate()) {
      const what = `${member.name} is not up to date after ${promotionTimeoutMs / 1000} s`;
      throw new WizardError('unhealthy', what, { hint: 'check its log, then run the same command again' });
    }
    progress(`${member.name} is copying the data`);
    return again;
  });
}

/**
 * Does nothing if the cluster has a member at that address.
 * @throws {@link ClusterError}
 */
export function addLearner(client: EtcdClient, member: Member, options: RetryOptions): Promise<void> {
  const { signal, progress } = options;
  progress(`adding ${member.name} as a learner`);
  return retryUntil(
    async () => occupantOf(await client.memberList({ signal }), member) !== undefined,
    () => {
      beginWork();
      return client.memberAdd([peerUrl(member)], true, { signal });
    },
    options,
  );
}

/**
 * The value of --initial-cluster with which a member can join.
 * @param live - may not list it yet
 */
export function initialClusterFor(member: Member, live: readonly MemberInfo[]): string {
  const others = live.filter((entry) => entry !== occupantOf(live, member));
  const entries = others.flatMap(({ id, name, peerUrls }) =>
    peerUrls.map((url) => `${name || formatHexId(id)}=${url}`),
  );
  return [...entries, `${member.name}=${peerUrl(member)}`].join(',');
}

export function removeLearners(client: EtcdClient, urls: readonly string[], options: RetryOptions): Promise<void> {
  const { signal } = options;
  const find = async () =>
    (await client.memberList({ signal })).filter(
      ({ learner, peerUrls }) => learner && peerUrls.some((url) => urls.includes(url)),
    );
  const remove = async (): Promise<void> => {
    for (const { id } of await find()) await client.memberRemove(id, { signal });
  };
  return retryUntil(async () => (await find()).length === 0, remove, options);
}
