import { setTimeout as delay } from 'node:timers/promises';

type Look<Value> = () => Value | Promise<Value>;

async function poll<Value>(what: string, look: Look<Value>, isDone: (value: Value) => boolean, timeoutMs: number) {
  const deadline = performance.now() + timeoutMs;
  for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, 20)) {
    const began = performance.now();
    const value = await look();
    if (isDone(value)) return value as Exclude<Value, undefined>;
    if (performance.now() > deadline) throw new Error(`not within ${timeoutMs} ms: ${what}`);
    // A look that starts a process must leave most of the CPU to what it waits for.
    const restMs = Math.min(3 * (performance.now() - began), 500);
    await delay(Math.max(pauseMs, restMs));
  }
}

/**
 * Waits until a condition holds.
 * @returns its truthy value
 */
export const until = <Value>(what: string, condition: Look<Value>, timeoutMs = 60_000) =>
  poll(what, condition, Boolean, timeoutMs);

/** Waits until `look` returns anything but undefined. */
export const eventually = <Found>(what: string, look: Look<Found | undefined>) =>
  poll(what, look, (found) => found !== undefined, 90_000);

/** Waits for a promise that has no deadline of its own. */
export function within<Value>(what: string, promise: Promise<Value>, timeoutMs = 60_000): Promise<Value> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`not within ${timeoutMs} ms: ${what}`)), timeoutMs);
    promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
