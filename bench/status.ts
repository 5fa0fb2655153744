// Times `status` and an `apply --live` without changes for few and for many users, and `status` beside etcdctl.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { type Cluster, quorate } from './clusters.js';
import { median, table } from './figures.js';
import { childCpuSeconds, run, say, secondsOf } from './processes.js';
import type { Section } from './section.js';

const fewUsers = 20;
const manyUsers = 2_000;

interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

type Row = readonly [label: string, seconds: number, cpuSeconds: number];

/** The medians, after a run that fills the caches of files and compiled code. */
async function costOf(work: () => Promise<unknown>, rounds: number): Promise<Cost> {
  await work();
  const seconds: number[] = [];
  const cpuSeconds: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const before = childCpuSeconds();
    seconds.push(await secondsOf(work));
    cpuSeconds.push(childCpuSeconds() - before);
  }
  return { seconds: median(seconds), cpuSeconds: median(cpuSeconds) };
}

const comparison = (label: string, cost: Cost, baseLabel: string, base: Cost): Row[] => [
  [baseLabel, base.seconds, base.cpuSeconds],
  [label, cost.seconds, cost.cpuSeconds],
  ['**ratio**', cost.seconds / base.seconds, cost.cpuSeconds / base.cpuSeconds],
];

function growPlan(dir: string, count: number): void {
  const path = join(dir, 'quorate.yaml');
  const plan = parse(readFileSync(path, 'utf8'));
  const { users } = plan.access;
  while (users.length < count) users.push({ name: `user${users.length}`, roles: ['app-writer'] });
  writeFileSync(path, stringify(plan));
}

async function measureCluster({ dir, access }: Cluster, rounds: number): Promise<Row[]> {
  const status = () => run(process.execPath, [quorate, 'status', '--dir', dir]);
  const apply = () => run(process.execPath, [quorate, 'apply', '--live', '--yes', '--dir', dir]);
  const connection = [
    '--endpoints',
    access.endpoints.join(),
    '--cacert',
    access.ca,
    '--cert',
    access.cert,
    '--key',
    access.key,
  ];
  const withUsers = async (count: number) => {
    say(`status and apply with ${count} users`);
    growPlan(dir, count);
    await apply();
    return { status: await costOf(status, rounds), apply: await costOf(apply, rounds) };
  };
  const node = await costOf(() => run(process.execPath, ['--eval', '0']), rounds);
  const etcdctl = await costOf(() => run('etcdctl', [...connection, 'endpoint', 'status']), rounds);
  const initial = await costOf(status, rounds);
  const few = await withUsers(fewUsers);
  const many = await withUsers(manyUsers);
  return [
    ['starting Node.js', node.seconds, node.cpuSeconds],
    ...comparison('status', initial, 'etcdctl endpoint status', etcdctl),
    ...comparison(`status, ${manyUsers} users`, many.status, `status, ${fewUsers} users`, few.status),
    ...comparison(`apply, ${manyUsers} users`, many.apply, `apply, ${fewUsers} users`, few.apply),
  ];
}

export async function measureStatus(clusters: readonly Cluster[], rounds: number): Promise<Section> {
  const data: Record<string, Row[]> = {};
  for (const cluster of clusters) data[cluster.engine] = await measureCluster(cluster, rounds);
  const tables = Object.entries(data).map(([engine, rows]) => table([engine, 's', 'CPU, s'], rows));
  return { table: tables.join('\n\n'), data };
}
