import { encodeUint64 } from '../bytes.js';
import type { Cancel, Clock } from '../clock.js';
import type { MemberId } from '../numbers.js';
import type { PeerNetwork } from '../peers/network.js';

interface TimeParts {
  readonly clock: Pick<Clock, 'now' | 'after'>;
  readonly network: Pick<PeerNetwork, 'ask' | 'onRequest'>;
  /** This machine's time, in Unix milliseconds. */
  wallTime(): number;
  /** The other voting members. */
  peers(): readonly MemberId[];
}

const topic = 'time';
/** A measurement waits this long for the peers, and is repeated after the same time. */
const intervalMs = 1_000;
/** An older measurement is not used, because the machine may have been suspended, or a clock corrected. */
const maxAgeMs = 4 * intervalMs;

/**
 * The median of the members' clocks, so that a minority with wrong clocks can neither extend a grant nor end it early.
 * Between two middle values the later one counts, because ending a grant early does less harm.
 */
export class ClusterTime {
  readonly #parts: TimeParts;
  /** The cluster's time minus the monotonic clock. */
  #offsetMs = 0;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #isMeasuring = false;
  #cancel: Cancel = () => {};

  constructor(parts: TimeParts) {
    this.#parts = parts;
    parts.network.onRequest(topic, async () => encodeUint64(Math.max(0, Math.floor(parts.wallTime()))));
  }

  /** In Unix milliseconds. Undefined until the measurement that the call starts has ended. */
  now(): number | undefined {
    const now = this.#parts.clock.now();
    const ageMs = now - this.#measuredAt;
    if (ageMs >= intervalMs && !this.#isMeasuring) void this.#measure();
    return ageMs > maxAgeMs ? undefined : now + this.#offsetMs;
  }

  stop(): void {
    this.#cancel();
  }

  async #measure(): Promise<void> {
    const { clock, network, wallTime, peers } = this.#parts;
    this.#isMeasuring = true;
    const offsets = [wallTime() - clock.now()];
    // A peer that is down, or whose release lacks the topic, is left out.
    const responses = peers().map(async (id) => {
      const time = Buffer.from(await network.ask(id, topic, new Uint8Array())).readBigUInt64BE();
      offsets.push(Number(time) - clock.now());
    });
    const timeout = new Promise<void>((resolve) => {
      this.#cancel = clock.after(intervalMs, resolve);
    });
    await Promise.race([Promise.allSettled(responses), timeout]);
    this.#cancel();
    this.#offsetMs = offsets.toSorted((a, b) => a - b)[Math.floor(offsets.length / 2)] ?? 0;
    this.#measuredAt = clock.now();
    this.#isMeasuring = false;
  }
}
