import { readdirSync } from 'node:fs';
import { fileMegabytes } from '../clusters.ts';
import { percentile, shown } from '../figures.ts';
import { anonymousMegabytes, cpuSeconds, memoryMegabytes } from '../processes.ts';
import type { Run } from './run.ts';

const columnWidth = 10;

function printRow(cells: readonly string[]): void {
  process.stdout.write(`${cells.map((cell) => cell.padStart(columnWidth)).join(' ')}\n`);
}

/** Prints a row per interval. Latencies are in ms; resources are those of the member that is never restarted. */
export async function reportIntervals(run: Run, intervalMs: number): Promise<void> {
  const pids = run.cluster.pids.slice(0, 1);
  const began = performance.now();
  let previousCpu = cpuSeconds(pids);
  for (let row = 1; !run.isOver; row++) {
    await run.pause(began + row * intervalMs - performance.now());
    const { latencies, failures } = run.results.takeInterval();
    const latency = (step: string, share: number): number => percentile(latencies.get(step) ?? [], share);
    const files = fileMegabytes(run.cluster);
    const cpu = cpuSeconds(pids);
    const figures = {
      minute: (performance.now() - began) / 60_000,
      'RSS MB': memoryMegabytes(pids).now,
      'anon MB': anonymousMegabytes(pids),
      'data MB': files.state,
      'log MB': files.log,
      'open files': readdirSync(`/proc/${pids[0]}/fd`).length,
      'CPU s': cpu - previousCpu,
      puts: latencies.get('put')?.length ?? 0,
      'put p50': latency('put', 0.5),
      'put p99': latency('put', 0.99),
      'list p50': latency('list', 0.5),
      'renew p50': latency('renewal', 0.5),
      failures,
      violations: run.results.violations,
    };
    previousCpu = cpu;
    if (row === 1) printRow(Object.keys(figures));
    printRow(Object.values(figures).map(shown));
  }
}
