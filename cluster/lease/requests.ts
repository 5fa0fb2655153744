import type { Clock } from '../clock.ts';
import type { Consensus } from '../consensus.ts';
import { ClusterError, parseErrorCode } from '../errors.ts';
import type { LeaseMetrics } from '../metrics.ts';
import { authRevision, type LeaseId, leaseId, type Term } from '../numbers.ts';
import type { Caller } from '../operations/action.ts';
import { bigIntToLong, int64ToBigInt, int64ToNumber } from '../wire/fields.ts';
import { quorate } from '../wire/generated/messages.js';
import type { LeaseDeadlines } from './deadlines.ts';
import type { Lessor } from './lessor.ts';

/** A request that only the leader can answer. */
export interface LeaseRequest {
  /** `renew` restarts the lease; `remaining` only returns the remaining time. */
  readonly kind: 'renew' | 'remaining';
  readonly id: LeaseId;
  readonly caller: Caller | undefined;
}

type LeaseResponse =
  /** The time to live from now on; undefined when the lease does not exist. */
  | { readonly kind: 'seconds'; readonly seconds: number | undefined }
  /** The lease has expired and is being revoked. It only counts as gone once that is applied. */
  | { readonly kind: 'ending' }
  | { readonly kind: 'refused'; readonly error: ClusterError };

const none = -1;

export const encodeLeaseRequests = (requests: readonly LeaseRequest[]): Uint8Array =>
  quorate.LeaseRequests.encode({
    requests: requests.map(({ kind, id, caller }) => ({
      id: bigIntToLong(id),
      renew: kind === 'renew',
      ...(caller && { user: caller.user, authRevision: caller.authRevision }),
    })),
  }).finish();

/** @throws {@link ClusterError} `invalid-argument` */
export const decodeLeaseRequests = (bytes: Uint8Array): readonly LeaseRequest[] =>
  readable(() => quorate.LeaseRequests.decode(bytes)).requests.map(({ id, renew, user, authRevision: at }) => ({
    kind: renew ? 'renew' : 'remaining',
    id: leaseId(int64ToBigInt(id)),
    caller: int64ToNumber(at) === 0 ? undefined : { user: user ?? '', authRevision: authRevision(int64ToNumber(at)) },
  }));

export const encodeLeaseResponses = (answers: readonly LeaseResponse[]): Uint8Array =>
  quorate.LeaseAnswers.encode({ answers: answers.map(answerMessage) }).finish();

/** @throws {@link ClusterError} `invalid-argument` */
export const decodeLeaseResponses = (bytes: Uint8Array): readonly LeaseResponse[] =>
  readable(() => quorate.LeaseAnswers.decode(bytes)).answers.map(answerOf);

function answerMessage(answer: LeaseResponse): quorate.LeaseAnswers.Answer.$Properties {
  switch (answer.kind) {
    case 'seconds':
      return { seconds: answer.seconds ?? none };
    case 'ending':
      return { ending: true };
    case 'refused':
      return { code: answer.error.code, text: answer.error.message };
  }
}

function answerOf({ seconds, ending, code, text }: quorate.LeaseAnswers.Answer.$Properties): LeaseResponse {
  if (code) return { kind: 'refused', error: new ClusterError(parseErrorCode(code) ?? 'remote', text ?? '') };
  if (ending) return { kind: 'ending' };
  const left = int64ToNumber(seconds);
  return { kind: 'seconds', seconds: left === none ? undefined : left };
}

function readable<Message>(decode: () => Message): Message {
  try {
    return decode();
  } catch (cause) {
    throw new ClusterError('invalid-argument', 'cannot decode a lease message of another member', { cause });
  }
}

export interface LeaseHandlerDependencies {
  readonly lessor: Lessor;
  readonly deadlines: LeaseDeadlines;
  readonly leadership: ConfirmedLeadership;
  readonly metrics?: LeaseMetrics | undefined;
  /** @throws {@link ClusterError} when the caller may not keep the lease alive */
  readonly check: (caller: Caller | undefined, lease: LeaseId) => void;
}

/**
 * Answers lease requests on the leader, after confirming that it still leads. A partitioned leader would otherwise
 * extend leases without its successor knowing (etcd#20418). Renewals may rely on a recent read index, but time-to-live
 * requests need a new read index.
 * @throws {@link ClusterError} `not-leader`, and the errors of `linearize`
 */
export async function handleLeaseRequests(
  { lessor, deadlines, leadership, check, metrics }: LeaseHandlerDependencies,
  requests: readonly LeaseRequest[],
): Promise<readonly LeaseResponse[]> {
  const term = lessor.leading();
  const onlyRenewals = requests.every(({ kind }) => kind === 'renew');
  if (!onlyRenewals || !leadership.isValid(term)) await leadership.renew(term);
  const refusals = requests.map((request) => (request.kind === 'renew' ? refusalOf(check, request) : undefined));
  const permitted = requests.filter(({ kind }, at) => kind === 'renew' && refusals[at] === undefined);
  await lessor.clearCheckpoints(
    permitted.map(({ id }) => id),
    term,
  );
  lessor.assertLeads(term);
  return requests.map(({ kind, id }, at): LeaseResponse => {
    const error = refusals[at];
    if (error !== undefined) return { kind: 'refused', error };
    const leftMs = deadlines.remainingMs(id);
    if (leftMs === undefined) return { kind: 'seconds', seconds: undefined };
    if (kind === 'remaining') return { kind: 'seconds', seconds: Math.max(0, Math.floor(leftMs / 1000)) };
    if (leftMs <= 0) return { kind: 'ending' };
    if (metrics !== undefined) metrics.renewed += 1;
    return { kind: 'seconds', seconds: deadlines.renew(id) };
  });
}

function refusalOf(check: LeaseHandlerDependencies['check'], { caller, id }: LeaseRequest): ClusterError | undefined {
  try {
    check(caller, id);
    return undefined;
  } catch (error) {
    if (error instanceof ClusterError) return error;
    throw error;
  }
}

interface ConfirmedLeadershipParts {
  readonly consensus: Pick<Consensus, 'linearize' | 'status'>;
  readonly clock: Clock;
  /** How long a read index stays valid. At most an election timeout, by which a new leader extends every lease. */
  readonly certainMs: number;
}

/**
 * Confirms that this member leads, by a read index that is at most `certainMs` old. A successor can only have been
 * elected after that read index was requested, and it restarts every lease with its full TTL plus an election timeout.
 * So no renewal that is granted here outlasts the successor's deadline.
 */
export class ConfirmedLeadership {
  readonly #parts: ConfirmedLeadershipParts;
  #term: Term | undefined;
  #until = 0;

  constructor(parts: ConfirmedLeadershipParts) {
    this.#parts = parts;
  }

  /**
   * Whether the last read index still confirms the leadership. Everything known to be committed must also be applied.
   */
  isValid(term: Term): boolean {
    const { consensus, clock } = this.#parts;
    if (this.#term !== term || clock.now() >= this.#until) return false;
    const { commitIndex, appliedIndex } = consensus.status();
    return appliedIndex >= commitIndex;
  }

  /**
   * Confirms leadership with a new read index.
   * @throws what `linearize` throws
   */
  async renew(term: Term): Promise<void> {
    const { consensus, clock, certainMs } = this.#parts;
    const until = clock.now() + certainMs;
    await consensus.linearize();
    this.#term = term;
    this.#until = until;
  }
}
