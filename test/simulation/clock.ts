import type { Cancel, Clock } from '../../cluster/clock.ts';
import type { Schedule } from './schedule.ts';

/** The clock of one life of a member: when that is over nothing is called any more. */
export class SimulatedClock implements Clock {
  readonly #schedule: Schedule;
  readonly #owner: number;
  #isOver = false;
  #pausedUntil = 0;
  #blockedUntil = 0;

  constructor(schedule: Schedule, owner: number) {
    this.#schedule = schedule;
    this.#owner = owner;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Until then nothing runs: the process was not given the processor, or its machine stood still. */
  get pausedUntil(): number {
    return this.#pausedUntil;
  }

  pause(ms: number): void {
    this.#pausedUntil = this.now() + ms;
  }

  /** Like `pause`, but the running code sees that the time has passed. */
  block(ms: number): void {
    this.pause(ms);
    this.#blockedUntil = this.#pausedUntil;
  }

  end(): void {
    this.#isOver = true;
  }

  now(): number {
    return Math.max(this.#schedule.now, this.#blockedUntil);
  }

  every(intervalMs: number, callback: () => void): Cancel {
    let isCancelled = false;
    const next = (): void =>
      this.#at(intervalMs, () => {
        if (isCancelled) return;
        callback();
        next();
      });
    next();
    return () => {
      isCancelled = true;
    };
  }

  after(delayMs: number, callback: () => void): Cancel {
    let isCancelled = false;
    this.#at(delayMs, () => {
      if (!isCancelled) callback();
    });
    return () => {
      isCancelled = true;
    };
  }

  immediate(callback: () => void): void {
    this.#at(0, callback);
  }

  paced(callback: () => void): void {
    this.#at(0, callback);
  }

  microtask(callback: () => void): void {
    this.#at(0, callback);
  }

  #at(delayMs: number, callback: () => void): void {
    this.#schedule.at(this.#owner, delayMs, () => {
      if (this.#isOver) return;
      const pauseMs = this.#pausedUntil - this.#schedule.now;
      if (pauseMs > 0) this.#at(pauseMs, callback);
      else callback();
    });
  }
}
