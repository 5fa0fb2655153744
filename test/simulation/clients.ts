import type { Requester } from '../../cluster/consensus.ts';
import { ClusterError, type ClusterErrorCode, hasCode } from '../../cluster/errors.ts';
import type { Replica } from '../../cluster/member/replica.ts';
import { revision } from '../../cluster/numbers.ts';
import type { Action, ActionOutcome, Caller } from '../../cluster/operations/action.ts';
import type { RangeResult } from '../../cluster/operations/kv.ts';
import { bytes, del, get, put, txn, when } from '../cluster/store/operations.ts';
import type { AbandonedWrites } from './abandoned-writes.ts';
import type { Answer, Call, History } from './history.ts';
import type { SimulatedHost } from './host.ts';
import type { Schedule } from './schedule.ts';

export interface ClientsOptions {
  readonly schedule: Schedule;
  readonly hosts: readonly SimulatedHost[];
  readonly history: History;
  readonly keys: readonly string[];
  readonly maxThinkMs: number;
  /** As whom they ask, where access is controlled. */
  readonly user: string | undefined;
  /** If given, each call has a deadline, and the writes that miss it are added here. */
  readonly abandoned?: AbandonedWrites | undefined;
}

/** From less than a round trip to two election timeouts. */
const deadlinesMs: readonly number[] = [3, 20, 100, 400];

/** The request was refused before it got anywhere. */
const refusedAtOnce: ReadonlySet<ClusterErrorCode> = new Set<ClusterErrorCode>(['too-many-requests']);

const textOf = (value: Uint8Array): string => Buffer.from(value).toString('latin1');
const firstValue = ({ kvs }: RangeResult): string | undefined => kvs[0] && textOf(kvs[0].value);

/** One client: asks one thing after another, each time of any member that is up. */
export class Client {
  readonly #name: number;
  readonly #random: () => number;
  readonly #options: ClientsOptions;
  readonly #seen = new Map<string, string | undefined>();
  #values = 0;
  #isDone = false;
  #giveUp: () => void = () => {};
  #asking: SimulatedHost | undefined;

  /** `name` is the owner of its events as well. */
  constructor(name: number, random: () => number, options: ClientsOptions) {
    this.#name = name;
    this.#random = random;
    this.#options = options;
  }

  start(): void {
    this.#next();
  }

  /** Waits for no answer. */
  get isIdle(): boolean {
    return this.#asking === undefined;
  }

  /** Asks for nothing more. */
  finish(): void {
    this.#isDone = true;
  }

  /** The member will never answer. */
  lost(host: SimulatedHost): void {
    if (this.#asking === host) this.#giveUp();
  }

  /** Reads a key through the log, wherever that works. */
  async read(host: SimulatedHost, key: string): Promise<void> {
    const { replica } = host;
    if (replica !== undefined) await this.#operate(host, replica, key, { kind: 'get' });
  }

  #next(): void {
    const { schedule, maxThinkMs } = this.#options;
    schedule.at(this.#name, Math.ceil(this.#random() * maxThinkMs), () => {
      if (this.#isDone) return;
      void this.#act().then(() => this.#next());
    });
  }

  async #act(): Promise<void> {
    const { hosts } = this.#options;
    const host = hosts[this.#below(hosts.length)];
    const replica = host?.replica;
    if (host === undefined || !replica?.state.auth.bootstrapped) return;
    const key = this.#options.keys[this.#below(this.#options.keys.length)] ?? '';
    const dice = this.#random();
    if (dice < 0.1) this.#readSerializable(host, replica);
    else if (dice < 0.12) await this.#compact(host, replica);
    else await this.#operate(host, replica, key, this.#anyCall(key, dice));
  }

  #anyCall(key: string, dice: number): Call {
    this.#values += 1;
    const value = `${this.#name}-${this.#values}`;
    if (dice < 0.4) return { kind: 'put', value };
    if (dice < 0.7) return { kind: 'get' };
    if (dice < 0.8) return { kind: 'delete' };
    return { kind: 'swap', expected: this.#seen.get(key), value };
  }

  async #operate(host: SimulatedHost, replica: Replica, key: string, call: Call): Promise<void> {
    const { schedule, history } = this.#options;
    const began = schedule.moment;
    const { isRemoved } = replica;
    const record = (answer: Answer | undefined): void => {
      history.operations.push({
        key,
        call,
        began,
        ended: answer === undefined ? Number.POSITIVE_INFINITY : schedule.moment,
        answer,
      });
    };
    try {
      const answer = await this.#unlessLost(host, this.#ask(replica, key, call));
      if (isRemoved && answer !== undefined) throw new Error('a removed member has served a request');
      if (call.kind === 'get' || answer?.value !== undefined) this.#seen.set(key, answer?.value);
      record(answer);
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      if (!refusedAtOnce.has(error.code) && !isRemoved) record(undefined);
    }
  }

  /** Resolves with undefined if the client gives up. */
  async #ask(replica: Replica, key: string, call: Call): Promise<Answer | undefined> {
    const { schedule, history, abandoned } = this.#options;
    const requester = { isWaiting: true };
    const answer = ask(replica, key, call, this.#caller(replica), requester);
    if (abandoned === undefined) return answer;
    const deadlineMs = deadlinesMs[this.#below(deadlinesMs.length)] ?? 0;
    const deadline = new Promise<undefined>((resolve) => schedule.at(this.#name, deadlineMs, () => resolve(undefined)));
    const inTime = await Promise.race([answer, deadline]);
    if (inTime !== undefined) return inTime;
    requester.isWaiting = false;
    if ('value' in call) abandoned.add(call.value, replica.leadership.term);
    answer.catch((error: unknown) => {
      // The member claims that the write never happens, so no read may see it.
      if (hasCode(error, 'cancelled')) history.withdraw(call);
    });
    return undefined;
  }

  #readSerializable(host: SimulatedHost, { state }: Replica): void {
    const { kvs } = state.keys.range(get('k', 'l', { serializable: true }));
    const rows = kvs.map(({ key, value, modRevision }) => ({ key: textOf(key), value: textOf(value), modRevision }));
    const { history } = this.#options;
    history.serializableReads.push({ member: host.options.self.name, revision: state.keys.revision, rows });
  }

  async #compact(host: SimulatedHost, replica: Replica): Promise<void> {
    const at = revision(Math.max(1, replica.state.keys.revision - this.#below(20)));
    const compacted = replica.consensus.propose({ kind: 'compact', revision: at }, this.#caller(replica));
    await this.#unlessLost(host, compacted).catch((error: unknown) => {
      if (!(error instanceof ClusterError)) throw error;
    });
  }

  #unlessLost<Result>(host: SimulatedHost, result: Promise<Result>): Promise<Result | undefined> {
    this.#asking = host;
    const lost = new Promise<undefined>((resolve) => {
      this.#giveUp = () => resolve(undefined);
    });
    return Promise.race([result, lost]).finally(() => {
      this.#asking = undefined;
    });
  }

  #caller({ state }: Replica): Caller | undefined {
    const { user } = this.#options;
    return user === undefined ? undefined : { user, authRevision: state.auth.revision };
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }
}

async function ask(
  replica: Replica,
  key: string,
  call: Call,
  caller: Caller | undefined,
  requester: Requester,
): Promise<Answer> {
  if (call.kind !== 'get') return answerOf(await replica.consensus.propose(actionOf(key, call), caller, requester));
  await replica.consensus.linearize();
  return { value: firstValue(replica.state.keys.range(get(key))) };
}

function actionOf(key: string, call: Exclude<Call, { kind: 'get' }>): Action {
  switch (call.kind) {
    case 'put':
      return put(key, call.value);
    case 'delete':
      return del(key);
    case 'swap': {
      const condition =
        call.expected === undefined
          ? when(key, 'equal', { target: 'version', number: 0 })
          : when(key, 'equal', { target: 'value', value: bytes(call.expected) });
      return txn([condition], [put(key, call.value)], [get(key)]);
    }
  }
}

function answerOf({ result, revision: at }: ActionOutcome): Answer {
  switch (result.kind) {
    case 'put':
      return { revision: at };
    case 'delete-range':
      return { revision: at, changed: result.deleted > 0 };
    case 'txn': {
      const [first] = result.results;
      if (result.succeeded) return { revision: at, changed: true };
      return { changed: false, value: first?.kind === 'range' ? firstValue(first) : undefined };
    }
    default:
      throw new Error(`an answer to something else: ${result.kind}`);
  }
}
