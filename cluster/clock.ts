import { turnBudget } from './turn-budget.ts';

/** Stops the timer; further calls do nothing. */
export type Cancel = () => void;

/** Timers of a member. Tests pass a simulated clock, which makes runs repeatable. */
export interface Clock {
  /** Milliseconds since some fixed point; never decreases. */
  now(): number;
  every(intervalMs: number, callback: () => void): Cancel;
  after(delayMs: number, callback: () => void): Cancel;
  /** Runs after pending input was handled (setImmediate), so that work collects into batches. */
  immediate(callback: () => void): void;
  /** Like `immediate`, for a step of long work: it waits for the time budget of a turn. */
  paced(callback: () => void): void;
  /** Runs as a microtask: after the current callback, before any further input. */
  microtask(callback: () => void): void;
}

export const systemClock: Clock = {
  now: () => performance.now(),
  every(intervalMs, callback) {
    const timer = setInterval(callback, intervalMs);
    return () => clearInterval(timer);
  },
  after(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return () => clearTimeout(timer);
  },
  immediate(callback) {
    setImmediate(callback);
  },
  paced(callback) {
    turnBudget.schedule(callback);
  },
  microtask(callback) {
    queueMicrotask(callback);
  },
};
