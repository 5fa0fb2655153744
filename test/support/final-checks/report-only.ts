// Temporary: with QUORATE_FINAL_CHECKS_REPORT=FILE, the final checks append their findings to FILE instead of failing.

import { appendFileSync } from 'node:fs';

const file = (): string => process.env.QUORATE_FINAL_CHECKS_REPORT ?? '';
const callers = new WeakMap<object, string[]>();
let current: object = {};

const stack = (): string[] => [...new Set(new Error().stack?.match(/test\/(?!support)[^:]*\.ts/g))];

function append(fields: object): void {
  const title = 'title' in current ? current.title : undefined;
  const line = JSON.stringify({ title, at: callers.get(current), from: stack(), ...fields });
  if (file()) appendFileSync(file(), `${line}\n`);
}

export const reportOnly = {
  settleMs: () => (file() ? 3_000 : undefined),
  register(t: object): void {
    if (file() && !callers.has(t)) callers.set(t, stack());
  },
  enter(t: object): void {
    current = t;
  },
  /** @returns Whether the faults were recorded, so that the test goes on. */
  record(heading: string, faults: readonly string[]): boolean {
    append({ heading, faults: faults.slice(0, 8) });
    return Boolean(file());
  },
  async measure(find: () => Promise<string[]>): Promise<string[]> {
    if (!file()) return find();
    const began = performance.now();
    const faults = await find().catch((error) => [`the check threw ${error}`]);
    const ms = Math.round(performance.now() - began);
    if (ms > 20) append({ ms });
    return faults;
  },
};
