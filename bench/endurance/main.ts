// `node bench/endurance/main.ts --minutes 120`: runs a light mixed load on three members of the included store,
// with compactions and restarts, and checks the results. Calls also go to members that are down, so failures are
// expected. After a violation, it exits with 1 and keeps the cluster's folder.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { begin, down } from '../clusters.ts';
import { say } from '../processes.ts';
import { awaitExpiry, renewAndRevoke } from './leases.ts';
import { incrementUnderLock } from './locks.ts';
import { compareHashes, currentRevision, maintain } from './maintenance.ts';
import { reportIntervals } from './report.ts';
import { callOptions, Run } from './run.ts';
import { Watcher } from './watches.ts';
import { Writes } from './writes.ts';

const { values: options } = parseArgs({
  options: {
    minutes: { type: 'string', default: '120' },
    'report-seconds': { type: 'string', default: '300' },
    'restart-seconds': { type: 'string', default: '180' },
    'puts-per-second': { type: 'string', default: '5' },
  },
});

const basePort = 24_400;
const writers = 4;

const startClients = (count: number, load: () => Promise<void>): Promise<unknown> =>
  Promise.all(Array.from({ length: count }, load));

async function runLoads(run: Run, writes: Writes, watchers: readonly Watcher[]): Promise<void> {
  const putPeriodMs = Math.ceil((writers * 1000) / Number(options['puts-per-second']));
  await Promise.all([
    startClients(writers, () => run.repeat('put', putPeriodMs, () => writes.put())),
    startClients(3, () => run.repeat('lock', 5000, () => incrementUnderLock(run))),
    startClients(3, () => run.repeat('revoked lease', 5000, () => renewAndRevoke(run))),
    startClients(2, () => run.repeat('expiring lease', 5000, () => awaitExpiry(run))),
    run.repeat('list', 10_000, () => writes.list(run.channel())),
    ...watchers.map((watcher) => run.repeat('watch', 1000, () => watcher.follow(run.signal))),
    maintain(run, watchers, Number(options['restart-seconds']) * 1000),
    reportIntervals(run, Number(options['report-seconds']) * 1000),
    run.pause(Number(options.minutes) * 60_000).then(() => run.end()),
  ]);
}

async function checkFinalState(run: Run, writes: Writes, watchers: readonly Watcher[]): Promise<void> {
  const last = await currentRevision(run);
  for (const channel of run.channels) await writes.list(channel);
  for (const watcher of watchers) await watcher.follow(AbortSignal.timeout(callOptions.timeoutMs), last);
  await compareHashes(run);
}

/** Returns the number of violations. */
async function endure(dir: string): Promise<number> {
  const run = new Run(await begin('included', dir, basePort));
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => run.end());
  try {
    const first = await currentRevision(run);
    const watchers = run.channels.map((_, member) => new Watcher(run, member, first));
    const writes = new Writes(run);
    await runLoads(run, writes, watchers);
    await run.insist('final check', () => checkFinalState(run, writes, watchers));
    return run.results.violations;
  } finally {
    run.end();
    run.close();
    process.stdout.write(`\n${run.results.formatTotals()}\n`);
  }
}

const folder = mkdtempSync(join(tmpdir(), 'quorate-endurance-'));
const dir = join(folder, 'cluster');
say(`cluster: ${dir}`);
const violations = await endure(dir).finally(() => down(dir));
process.stdout.write(`\n${violations} violations\n`);
if (violations === 0) rmSync(folder, { recursive: true });
else process.exitCode = 1;
