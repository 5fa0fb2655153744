import type Long from 'long';
import { noSpaceError, quotaCostBytes } from '../../alarms/alarms.ts';
import { ClusterError, hasCode } from '../../errors.ts';
import { type Logger, RateLimitedLog } from '../../logger.ts';
import { noMember, type Revision } from '../../numbers.ts';
import type { Action, ActionResult, Caller } from '../../operations/action.ts';
import { bigIntToLong } from '../../wire/fields.ts';
import type { Header } from '../../wire/responses.ts';
import type { CallContext } from '../context.ts';
import { ReadScheduler } from '../flow/read-scheduler.ts';
import type { ApiState } from '../state.ts';

type ResultOf<Kind extends ActionResult['kind']> = Extract<ActionResult, { kind: Kind }>;

/** How often a caller is identified, if users or roles keep changing before the permission check. */
const maxIdentified = 3;

/**
 * What all handlers have in common: identifying the caller, proposing or reading, and filling the header.
 *
 * Proposals and reads take no AbortSignal, because creating one took 5 % of the CPU time of a put. They end at the
 * deadline of `Consensus`, which asks the call itself whether its client still waits for a write.
 */
export class RequestRunner {
  readonly state: ApiState;
  /** The ids never change, so they are converted only once. */
  readonly #ids: { readonly clusterId: Long; readonly memberId: Long };
  readonly #turns = new ReadScheduler();
  readonly #log: RateLimitedLog;

  constructor(state: ApiState, logger: Logger) {
    this.state = state;
    this.#log = new RateLimitedLog(logger);
    const { clusterId, memberId } = state.consensus.status();
    this.#ids = { clusterId: bigIntToLong(clusterId), memberId: bigIntToLong(memberId) };
  }

  header(revision: Revision = this.state.kv.revision): Header {
    const { clusterId, memberId } = this.#ids;
    return { clusterId, memberId, revision, raftTerm: this.state.consensus.status().term };
  }

  /** @throws {@link ClusterError} `no-leader`, when the caller requires a leader and there is none */
  checkLeader(context: CallContext): void {
    if (!context.leaderRequired || this.state.consensus.status().leader !== noMember) return;
    throw new ClusterError('no-leader', 'there is no leader');
  }

  /** @throws {@link ClusterError} `not-supported-for-learner`, if this member is a learner and `isServed` is false */
  checkLearner(isServed: boolean): void {
    if (isServed || !this.state.isLearner()) return;
    throw new ClusterError('not-supported-for-learner', 'this member is a learner');
  }

  /** Call after an internal error: the request may have read a damaged page. */
  suspectDamage(): void {
    this.state.maintenance.suspectDamage();
  }

  /**
   * Identifies the caller. Returns undefined if auth is off, or the request has no credentials.
   * @throws {@link ClusterError} `invalid-auth-token`
   */
  async caller(context: CallContext): Promise<Caller | undefined> {
    if (!this.state.auth.enabled) return undefined;
    const caller = await this.state.authenticator.identify(context);
    context.user = caller?.user;
    return caller;
  }

  /**
   * Requires an authenticated user while auth is on.
   * @throws {@link ClusterError} `user-empty`, `invalid-auth-token`
   */
  async checkAuthenticated(context: CallContext): Promise<void> {
    this.state.permissions.checkAuthenticated(await this.caller(context));
  }

  checkAdmin(context: CallContext): Promise<void> {
    return this.read(context, (caller) => this.state.permissions.checkAdmin(caller));
  }

  /**
   * Proposes an action for the caller, unless the call ends first. A proposal refused with auth-old-revision has
   * changed nothing, so the caller is identified again and the action is proposed again.
   */
  propose<Kind extends ActionResult['kind']>(action: Action, kind: Kind, context: CallContext) {
    return this.#whileStale(context, async (caller) => {
      if (context.unread.isFull) await this.#turns.waitForSpace(context);
      if (!this.#hasRoom(action)) await this.#refuseForSpace(action, caller);
      const { result, revision } = await this.state.consensus.propose(action, caller, context);
      return { result: expected(result, kind), header: this.header(revision) };
    });
  }

  /** Like `propose`, for actions whose response only has a header. */
  async change(action: Action, context: CallContext): Promise<{ header: Header }> {
    const { header } = await this.propose(action, 'done', context);
    return { header };
  }

  /**
   * Proposes an action that removes what a call has left behind, with the caller's permissions. Unlike `propose`, it
   * continues after the call has ended.
   */
  async cleanUp(action: Action, context: CallContext): Promise<void> {
    await this.#whileStale(context, (caller) => this.state.consensus.propose(action, caller));
  }

  /** Runs a request that another member decides. Repeats `ask` if that member finds the caller's identity outdated. */
  elsewhere<Result>(context: CallContext, ask: (caller: Caller | undefined) => Promise<Result>): Promise<Result> {
    return this.#whileStale(context, ask);
  }

  /**
   * Reads without the log. `read` must check permissions and read synchronously.
   * @param hasBegun - whether this continues an earlier read
   */
  read<Result>(context: CallContext, read: (caller: Caller | undefined) => Result, hasBegun = false): Promise<Result> {
    return this.#whileStale(context, async (caller) => {
      const turn = this.#turns.wait(context, hasBegun);
      if (turn !== undefined) await turn;
      return this.#turns.take(context, () => read(caller), hasBegun);
    });
  }

  /** Like `read`, but linearizable: everything committed before the call is applied first. */
  async readLinearized<Result>(context: CallContext, read: (caller: Caller | undefined) => Result): Promise<Result> {
    await this.state.consensus.linearize();
    return this.read(context, read);
  }

  /** Whether the action fits into this member's quota. Other members' files have about the same size. */
  #hasRoom(action: Action): boolean {
    const { quota, size } = this.state.storage;
    if (quota === undefined) return true;
    const cost = quotaCostBytes(action);
    return cost === 0 || size() + cost < quota;
  }

  /**
   * Refuses a write that exceeds the quota, and raises the NOSPACE alarm, after which all members refuse writes. A
   * caller who lacks permission for the write can't raise the alarm.
   */
  async #refuseForSpace(action: Action, caller: Caller | undefined): Promise<never> {
    const { permissions, alarms, consensus, storage } = this.state;
    alarms.checkAction(action);
    permissions.checkAction(caller, action);
    const { memberId: member } = consensus.status();
    const alarm = { member, alarm: 'no-space' } as const;
    await consensus.propose({ kind: 'alarm', change: 'raise', ...alarm }, undefined);
    this.#log.warn('raised the NOSPACE alarm', { size: storage.size(), quota: storage.quota }, 'no-space');
    throw noSpaceError([alarm]);
  }

  async #whileStale<Result>(
    context: CallContext,
    work: (caller: Caller | undefined) => Promise<Result>,
  ): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await work(await this.caller(context));
      } catch (error) {
        if (attempt === maxIdentified || !hasCode(error, 'auth-old-revision')) throw error;
      }
    }
  }
}

function expected<Kind extends ActionResult['kind']>(result: ActionResult, kind: Kind): ResultOf<Kind> {
  if (result.kind === kind) return result as ResultOf<Kind>;
  throw new Error(`an action returned "${result.kind}" instead of "${kind}"`);
}
