import type { OutgoingHttpHeaders } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { cpuSeconds, memoryMegabytes } from '../../bench/processes.ts';
import { requires } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import type { Client, Outcome } from './client.ts';
import type { ClusterOptions, Member } from './members.ts';
import { createScene, type Scene } from './scene.ts';

export interface LimitCase extends ClusterOptions {
  /** For a documented limit, its subject in docs/reference/store-limits.md. */
  readonly subject: string;
  /** Distinguishes cases of one subject. */
  readonly variant?: string;
  readonly limit: number;
  /** Multiples of the limit. Default: 2. */
  readonly factors?: readonly number[];
  /** Demands `amount` of what is limited. */
  cross(scene: Scene, amount: number): Promise<Outcome | readonly Outcome[]>;
  /** At least one call ends like this, and the others succeed. By default, all succeed. */
  readonly refusal?: RegExp;
  /** Refusals that depend on the speed of the machine. */
  readonly tolerated?: RegExp;
  /** Prepares the cluster, and returns the metadata that other clients need. */
  prepare?(scene: Scene): Promise<OutgoingHttpHeaders>;
  /** What the member must log. */
  readonly log?: RegExp;
}

/** Declares a test for each multiple of each limit, on a cluster of its own. */
export function testLimits(cases: readonly LimitCase[]): void {
  for (const limitCase of cases) {
    const { subject, variant, limit, factors = [2] } = limitCase;
    const name = variant === undefined ? subject : `${subject} (${variant})`;
    for (const factor of factors)
      requires('prlimit').serial(`${name}, ${factor} times the limit`, (t) => checkLimit(t, limitCase, limit * factor));
  }
}

async function checkLimit(t: ExecutionContext, limitCase: LimitCase, amount: number): Promise<void> {
  const { cross, refusal, tolerated, log } = limitCase;
  const scene = await createScene(t, limitCase);
  const bystander = await scene.connect();
  bystander.metadata = (await limitCase.prepare?.(scene)) ?? {};
  const done = new AbortController();
  const reads = keepReading(t, bystander, done.signal);
  const outcomes = [await cross(scene, amount).finally(() => done.abort())].flat();
  t.log(summarize(outcomes));
  t.log(describeUsage(scene.leader));

  const failures = [...new Set(outcomes)].filter((outcome) => outcome !== 'OK');
  const unexpected = failures.filter((outcome) => !refusal?.test(outcome) && !tolerated?.test(outcome));
  t.deepEqual(unexpected, []);
  if (refusal !== undefined)
    t.true(
      failures.some((outcome) => refusal.test(outcome)),
      `expected ${refusal}`,
    );
  t.deepEqual(await reads, ['OK'], 'another client is served meanwhile');
  await until('the cluster accepts writes', async () => (await bystander.put('bystander')) === 'OK');
  if (log !== undefined) await until(`the log matches ${log}`, () => log.test(scene.leader.readLog()));
}

/** Returns the distinct outcomes. */
async function keepReading(t: ExecutionContext, client: Client, signal: AbortSignal): Promise<Outcome[]> {
  const outcomes = new Set<Outcome>();
  let slowestMs = 0;
  while (!signal.aborted) {
    const began = performance.now();
    outcomes.add(await client.get('bystander'));
    slowestMs = Math.max(slowestMs, performance.now() - began);
    await delay(100);
  }
  t.log(`slowest read of another client: ${Math.round(slowestMs)} ms`);
  return [...outcomes];
}

function summarize(outcomes: readonly Outcome[]): string {
  const counts = new Map<Outcome, number>();
  for (const outcome of outcomes) counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  return [...counts].map(([outcome, count]) => `${count} × ${outcome}`).join('; ');
}

function describeUsage({ process: { pid = 0 } }: Member): string {
  return `leader: ${cpuSeconds([pid])} s of CPU, peak of ${Math.round(memoryMegabytes([pid]).peak)} MB`;
}
