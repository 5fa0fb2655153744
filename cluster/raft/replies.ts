import { noMember, term as termOf } from '../numbers.ts';
import type { RaftCore } from './core.ts';
import type { Message } from './types.ts';

type VoteRequest = Extract<Message, { kind: 'vote' | 'pre-vote' }>;

/**
 * Replies to a message from an older term with the current term. The sender is a deposed leader, or a member that was
 * disconnected (thesis 9.6).
 */
export function respondToStaleTerm(core: RaftCore, { kind, from: to }: Message): void {
  const { id: from, term, outbox } = core;
  if (kind === 'vote' || kind === 'pre-vote') {
    outbox.send({ kind: `${kind}-reply`, from, to, term, rejected: true, ...committed(core) });
  } else if (kind === 'append' || kind === 'heartbeat' || kind === 'snapshot') {
    outbox.send({ kind: 'heartbeat-reply', from, to, term, context: 0 });
  }
}

/**
 * Answers a vote request that the leader's lease did not block. For a `vote`, our term already equals the candidate's.
 */
export function handleVoteRequest(core: RaftCore, request: VoteRequest): void {
  const upToDate = core.log.isUpToDate(request.lastIndex, request.lastTerm);
  if (request.kind === 'pre-vote') answerPreVote(core, request, upToDate && request.term > core.term);
  else answerRealVote(core, request, upToDate && mayVoteFor(core, request));
}

function mayVoteFor(core: RaftCore, { from, term }: VoteRequest): boolean {
  if (term < core.term) return false;
  return core.vote === from || (core.vote === noMember && core.leader === noMember);
}

/**
 * A granted pre-vote carries the candidate's future term. A refusal carries this member's term, so that a pre-candidate
 * that fell behind learns the current term (thesis 9.6).
 */
function answerPreVote(core: RaftCore, { from, term }: VoteRequest, granted: boolean): void {
  const answerTerm = granted ? term : core.term;
  core.outbox.send({
    kind: 'pre-vote-reply',
    from: core.id,
    to: from,
    term: answerTerm,
    rejected: !granted,
    ...committed(core),
  });
}

function answerRealVote(core: RaftCore, { from }: VoteRequest, granted: boolean): void {
  if (granted) {
    core.castVote(from);
    core.timer.restart();
  }
  core.outbox.sendAfterDurable({
    kind: 'vote-reply',
    from: core.id,
    to: from,
    term: core.term,
    rejected: !granted,
    ...committed(core),
  });
}

const committed = ({ log, commit }: RaftCore) => ({ commit, commitTerm: log.term(commit) ?? termOf(0) });
