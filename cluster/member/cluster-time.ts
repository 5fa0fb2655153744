import { encodeUint64 } from '../bytes.ts';
import type { Cancel, Clock } from '../clock.ts';
import { hasCode } from '../errors.ts';
import type { MemberId } from '../numbers.ts';
import type { PeerNetwork } from '../peers/network.ts';

interface TimeParts {
  readonly clock: Pick<Clock, 'now' | 'after'>;
  readonly network: Pick<PeerNetwork, 'ask' | 'onRequest'>;
  /** This machine's time, in Unix milliseconds. */
  wallTime(): number;
  /** The other voting members. */
  peers(): readonly MemberId[];
}

/** Each value is a time minus this member's monotonic clock. */
interface Readings {
  /** The wall clocks of the members that have responded, including this one. */
  readonly clocks: number[];
  /** What these members remember of the last time on which a majority agreed. */
  readonly remembered: number[];
  /** The number of members that could have responded. */
  voters: number;
}

/** A response has the wall clock in 8 bytes, and may have the remembered time in 8 more. */
const topic = 'time';
/** A measurement waits this long for the peers, and is repeated after the same time. */
const intervalMs = 1_000;
/** The interval while a member only has to remember the time. */
const idleIntervalMs = 60_000;
/** An older measurement is not used, because the machine may have been suspended, or a clock corrected. */
const maxAgeMs = 4 * intervalMs;
/** Slow responses alone make clocks differ by half of this. */
const toleranceMs = 2 * intervalMs;
/** How long a missing member gets to return, if only it can tell which clock is right. */
const maxUndecidedMs = 600_000;

const encodeTime = (time: number): Buffer => encodeUint64(Math.max(0, Math.floor(time)));

/** The two middle values, which are the same one for an odd count. */
function middleOf(values: readonly number[]): readonly [earlier: number, later: number] {
  const sorted = values.toSorted((a, b) => a - b);
  return [sorted[(sorted.length - 1) >> 1] ?? 0, sorted[sorted.length >> 1] ?? 0];
}

/** The median clock. If the two in the middle differ, the one that all members' memories support, or else undefined. */
function decide({ clocks, remembered }: Readings): number | undefined {
  const [earlier, later] = middleOf(clocks);
  if (later - earlier <= toleranceMs) return later;
  const supported = new Set(remembered.map((time) => (time - earlier < later - time ? earlier : later)));
  return supported.size === 1 ? [...supported][0] : undefined;
}

/**
 * The median of the members' clocks, so that a minority with wrong clocks can neither extend a grant nor end it early.
 *
 * While one member of three is down, two clocks that differ have no median. So every member remembers the last agreed
 * time, and advances it with its monotonic clock. If none does, as after a restart of both, the earlier clock counts for
 * ten minutes. Then the later one does, because ending a grant early does less harm than extending it.
 */
export class ClusterTime {
  readonly #parts: TimeParts;
  /** The cluster's time minus the monotonic clock. */
  #offsetMs: number | undefined;
  /** The last offset on which a majority agreed. */
  #agreedOffsetMs: number | undefined;
  #undecidedSince: number | undefined;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #isMeasuring = false;
  #cancel: Cancel = () => {};

  constructor(parts: TimeParts) {
    this.#parts = parts;
    parts.network.onRequest(topic, async () => {
      const remembered = this.#agreedOffsetMs === undefined ? [] : [parts.clock.now() + this.#agreedOffsetMs];
      return Buffer.concat([parts.wallTime(), ...remembered].map(encodeTime));
    });
  }

  /** In Unix milliseconds. Undefined until the measurement that the call starts has ended. */
  now(): number | undefined {
    const now = this.#parts.clock.now();
    const isCurrent = now - this.#measuredAt <= maxAgeMs;
    this.#measureEvery(intervalMs);
    return isCurrent && this.#offsetMs !== undefined ? now + this.#offsetMs : undefined;
  }

  /** Call it regularly instead of `now` while the time is not needed. */
  remember(): void {
    // The wait for a missing member begins when the time is needed.
    this.#undecidedSince = undefined;
    this.#measureEvery(this.#agreedOffsetMs === undefined ? intervalMs : idleIntervalMs);
  }

  stop(): void {
    this.#cancel();
  }

  #measureEvery(ms: number): void {
    if (!this.#isMeasuring && this.#parts.clock.now() - this.#measuredAt >= ms) void this.#measure();
  }

  async #measure(): Promise<void> {
    this.#isMeasuring = true;
    const readings = await this.#read();
    const now = this.#parts.clock.now();
    const hasMajority = 2 * readings.clocks.length > readings.voters;
    const agreed = hasMajority ? decide(readings) : undefined;
    this.#agreedOffsetMs = agreed ?? this.#agreedOffsetMs;
    this.#undecidedSince = agreed === undefined ? (this.#undecidedSince ?? now) : undefined;
    const [earlier, later] = middleOf(readings.clocks);
    const isOverdue = now - (this.#undecidedSince ?? now) >= maxUndecidedMs;
    if (hasMajority) this.#offsetMs = agreed ?? (isOverdue ? later : earlier);
    else this.#offsetMs = this.#agreedOffsetMs ?? (isOverdue ? later : undefined);
    this.#measuredAt = now;
    this.#isMeasuring = false;
  }

  async #read(): Promise<Readings> {
    const { clock, network, wallTime, peers } = this.#parts;
    const readings: Readings = {
      clocks: [wallTime() - clock.now()],
      remembered: this.#agreedOffsetMs === undefined ? [] : [this.#agreedOffsetMs],
      voters: peers().length + 1,
    };
    const responses = peers().map(async (id) => {
      try {
        const response = Buffer.from(await network.ask(id, topic, new Uint8Array()));
        const offsetAt = (position: number): number => Number(response.readBigUInt64BE(position)) - clock.now();
        readings.clocks.push(offsetAt(0));
        if (response.length >= 16) readings.remembered.push(offsetAt(8));
      } catch (error) {
        // A release without this topic has no say.
        if (hasCode(error, 'unimplemented')) readings.voters -= 1;
      }
    });
    const timeout = new Promise<void>((resolve) => {
      this.#cancel = clock.after(intervalMs, resolve);
    });
    await Promise.race([Promise.all(responses), timeout]);
    this.#cancel();
    return readings;
  }
}
