import type { ReconfigurationPolicy } from '../api/state.ts';
import { ClusterError } from '../errors.ts';
import type { Logger } from '../logger.ts';
import { formatHexId, type MemberId } from '../numbers.ts';
import type { TlsMaterial } from '../tls/material.ts';
import { fetchLearnerReadiness, type LearnerReadiness } from './peer-pages.ts';
import type { Replica } from './replica.ts';

interface ReconfigurationOptions {
  readonly replica: Replica;
  readonly logger: Logger;
  readonly material: TlsMaterial | undefined;
  readonly strict: boolean;
  readonly maxLearners: number;
  connectedMs(id: MemberId): number;
}

export function createReconfigurationPolicy(options: ReconfigurationOptions): ReconfigurationPolicy {
  const { strict, maxLearners, connectedMs } = options;
  const now = () => Math.floor(Date.now() / 1000);
  const checkLearnerIsReady = async (id: MemberId): Promise<void> => {
    const said = await readiness(options, id);
    if (said === 'not-leader') throw new ClusterError('no-leader', 'the leader has changed');
    const text = formatHexId(id);
    if (said === 'unknown')
      throw new ClusterError('member-not-found', `the leader does not replicate to member ${text}`, { id: text });
    if (said === 'behind')
      throw new ClusterError('learner-not-ready', `member ${text} is too far behind the leader`, { id: text });
  };
  const voterAdded = (id: MemberId): void =>
    options.logger.warn('added a voter, which counts for the quorum before it has joined', {
      'added-peer-id': id,
      hint: 'start it now. It is safer to add members with --learner, and to promote them once they run',
    });
  return { strict, maxLearners, now, connectedMs, checkLearnerIsReady, voterAdded };
}

/** Whether a learner is ready for promotion. This asks the leader, because only it knows the followers' progress. */
async function readiness({ replica, material }: ReconfigurationOptions, id: MemberId): Promise<LearnerReadiness> {
  const own = replica.learner(id);
  if (own !== 'not-leader') return own;
  const leader = replica.state.members.member(replica.leadership.leader);
  if (leader === undefined) throw new ClusterError('no-leader', 'there is no leader');
  for (const url of leader.peerUrls) {
    const said = await fetchLearnerReadiness(url, id, material).catch(() => undefined);
    if (said !== undefined) return said;
  }
  throw new ClusterError('timeout', `the leader did not return the state of member ${formatHexId(id)}`);
}
