import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError, type EtcdClient } from '#cluster';
import { runFolder } from '../../../dir/layout.ts';
import { waitOptions } from '../../../dir/session.ts';
import type { Member } from '../../../plan/plan.ts';
import { quorumSize } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { withRootClient } from '../../client/client.ts';
import { checkHealth, healthPollIntervalMs, healthTimeoutMs } from '../../client/health.ts';
import { withAdvancingLog } from '../../client/idle-log.ts';
import { updatePeerUrls } from '../../client/membership.ts';
import type { MemberFault } from '../runtime.ts';
import type { UpOptions } from './checks.ts';
import { diagnoseMembers, faultFromError, stalledFault, tooFewMembersError } from './member-faults.ts';
import type { StartedMember } from './member-process.ts';

/**
 * Waits until the started members respond, and then calls `applyAccess` to apply users and roles.
 * @param faults - The faults of the members that were not started.
 * @returns Those faults, and the faults of members that turn out to be unavailable.
 */
export async function waitUntilReady(
  options: UpOptions,
  started: readonly StartedMember[],
  faults: readonly MemberFault[],
  applyAccess: (client: EtcdClient) => Promise<void>,
): Promise<readonly MemberFault[]> {
  const { plan, dirState, report } = options;
  return withRootClient(plan, dirState, async (client) => {
    report.progress('waiting for a leader');
    const waiter = new StartupWaiter(client, options, started, faults);
    const found = await withAdvancingLog(plan, dirState, () => waiter.done());
    await applyAccess(client).catch(async (error: unknown) => {
      throw await explained(error, started, found);
    });
    return found;
  });
}

const exitNoticedWithinMs = 1_000;

/** Replaces a connection error with the exit error of a member that exits within a second, which explains it better. */
async function explained(
  error: unknown,
  started: readonly StartedMember[],
  known: readonly MemberFault[],
): Promise<unknown> {
  const isLost = error instanceof ClusterError || (error instanceof WizardError && error.code === 'not-running');
  if (!isLost) return error;
  const running = started.filter(({ name }) => !known.some((fault) => fault.name === name));
  return Promise.race([...running.map(({ ended }) => ended), delay(exitNoticedWithinMs, error)]);
}

/** How long to wait for the remaining members once a majority responds. */
const restWithinMs = 20_000;
/** How often the members' data and logs are checked for the cause of a failure. */
const examineMs = 2_000;

/** Waits until all members have started, or until a majority has and the failures of the rest are diagnosed. */
export class StartupWaiter {
  readonly #client: EtcdClient;
  readonly #options: UpOptions;
  readonly #faults: Map<string, MemberFault>;
  /** The errors of members that exited, or that reject root's client certificate. */
  readonly #errors: Error[] = [];
  #waiting: Map<string, string>;

  constructor(
    client: EtcdClient,
    options: UpOptions,
    started: readonly StartedMember[],
    faults: readonly MemberFault[],
  ) {
    this.#client = client;
    this.#options = options;
    this.#faults = new Map(faults.map((fault) => [fault.name, fault]));
    const { members } = options.plan;
    this.#waiting = new Map(members.flatMap(({ name }) => (this.#faults.has(name) ? [] : [[name, 'not checked yet']])));
    for (const { name, ended } of started) void ended.then((error) => this.#fail(name, error));
  }

  /**
   * Waits until every member responds or has a diagnosed fault.
   * @returns The faults of the unavailable members.
   * @throws {@link WizardError} `member-failed` if too few members can run, or `unhealthy` if too few respond in time.
   */
  async done(): Promise<readonly MemberFault[]> {
    const { signal } = this.#options;
    let deadline = performance.now() + healthTimeoutMs;
    let examineAt = performance.now() + examineMs;
    for (let serves = false; ;) {
      signal.throwIfAborted();
      await this.#ask();
      this.#checkMajority();
      if (!serves && this.#serving() >= this.#needed()) {
        serves = true;
        // A member with a new address is unreachable until its peer URL is updated.
        await updatePeerUrls(this.#client, this.#options.plan.members, waitOptions(this.#options));
        deadline = Math.min(deadline, performance.now() + restWithinMs);
      }
      if (this.#waiting.size === 0) return [...this.#faults.values()];
      if (performance.now() > examineAt || performance.now() > deadline) {
        await this.#examine();
        examineAt = performance.now() + examineMs;
      }
      if (performance.now() > deadline) await this.#giveUp(serves);
      else await delay(healthPollIntervalMs, undefined, { signal });
    }
  }

  #fail(name: string, error: Error): void {
    if (this.#faults.has(name)) return;
    this.#waiting.delete(name);
    this.#errors.push(error);
    this.#faults.set(
      name,
      error instanceof WizardError
        ? faultFromError(this.#options.plan, this.#options.dir, name, error)
        : { name, why: error.message, next: command('doctor') },
    );
  }

  async #ask(): Promise<void> {
    const asked = this.#members().map(async (member) => {
      try {
        const obstacle = await checkHealth(this.#client, member, this.#options.signal);
        if (obstacle === undefined) this.#waiting.delete(member.name);
        else if (this.#waiting.has(member.name)) this.#waiting.set(member.name, obstacle);
      } catch (error) {
        if (!(error instanceof ClusterError) || error.code === 'cancelled') throw error;
        this.#fail(member.name, error);
      }
    });
    await Promise.all(asked);
  }

  #members = (): readonly Member[] => this.#options.plan.members.filter(({ name }) => this.#waiting.has(name));
  #needed(): number {
    const { plan, begins } = this.#options;
    return begins === true ? plan.members.length : quorumSize(plan.members.length);
  }

  #serving = (): number => this.#options.plan.members.length - this.#waiting.size - this.#faults.size;

  /** Stops waiting for members whose log or data tells why they are unavailable. */
  async #examine(): Promise<void> {
    const { plan, dirState, report } = this.#options;
    for (const fault of await diagnoseMembers(plan, dirState, this.#members())) {
      this.#waiting.delete(fault.name);
      this.#faults.set(fault.name, fault);
    }
    this.#checkMajority();
    if (this.#waiting.size > 0) report.progress(`waiting for ${this.#obstacles()}`);
  }

  #checkMajority(): void {
    const { plan } = this.#options;
    if (plan.members.length - this.#faults.size >= this.#needed()) return;
    const [error] = this.#errors;
    if (this.#faults.size === 1 && error !== undefined) throw error;
    throw tooFewMembersError([...this.#faults.values()], plan.members.length, this.#needed());
  }

  #obstacles = (): string => [...this.#waiting].map(([name, reason]) => `${name} (${reason})`).join(', ');

  async #giveUp(serves: boolean): Promise<void> {
    const { plan, dir } = this.#options;
    if (!serves) {
      const logs = [...this.#waiting.keys()].map((name) => join(dir, runFolder, `${name}.log`)).join(' ');
      const what = `not healthy after ${healthTimeoutMs / 1000} s: ${this.#obstacles()}`;
      throw new WizardError('unhealthy', what, { hint: `their logs are ${logs}` });
    }
    const reasons = new Map(this.#waiting);
    for (const member of this.#members()) {
      const why = `not ready ${restWithinMs / 1000} s after the others: ${reasons.get(member.name)}`;
      this.#faults.set(member.name, await stalledFault(plan, dir, member, why));
    }
    this.#waiting = new Map();
  }
}
