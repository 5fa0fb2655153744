// Measures commands with few and with many users, each of whom has a role, and `status` beside etcdctl.

import { strict as assert } from 'node:assert';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parse, stringify } from 'yaml';
import { type Cluster, quorate } from './clusters.js';
import { median, table } from './figures.js';
import { say } from './processes.js';
import type { Section } from './section.js';

const fewUsers = 500;
const manyUsers = 5_000;

interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly megabytes: number;
}

type Row = readonly [label: string, seconds: number, cpuSeconds: number, megabytes: number];

/** Needs GNU time. */
async function costOfRun(words: readonly string[]): Promise<Cost & { readonly stdout: string }> {
  const options = { maxBuffer: 64 * 1024 ** 2 };
  const { stdout, stderr } = await promisify(execFile)('time', ['-f', '%e %U %S %M', ...words], options);
  const [seconds = 0, user = 0, system = 0, kilobytes = 0] = stderr.trim().split(/\s/).slice(-4).map(Number);
  return { seconds, cpuSeconds: user + system, megabytes: kilobytes / 1024, stdout };
}

async function medianCost(rounds: number, wordsOf: (round: number) => readonly string[]): Promise<Cost> {
  const costs: Cost[] = [];
  for (let round = 0; round < rounds; round += 1) costs.push(await costOfRun(wordsOf(round)));
  const of = (figure: keyof Cost): number => median(costs.map((cost) => cost[figure]));
  return { seconds: of('seconds'), cpuSeconds: of('cpuSeconds'), megabytes: of('megabytes') };
}

const comparison = (label: string, cost: Cost, baseLabel: string, base: Cost): Row[] => [
  [baseLabel, base.seconds, base.cpuSeconds, base.megabytes],
  [label, cost.seconds, cost.cpuSeconds, cost.megabytes],
  ['**ratio**', cost.seconds / base.seconds, cost.cpuSeconds / base.cpuSeconds, cost.megabytes / base.megabytes],
];

function growPlan(dir: string, count: number): void {
  const path = join(dir, 'quorate.yaml');
  const plan = parse(readFileSync(path, 'utf8'));
  const { users, roles } = plan.access;
  while (users.length < count) {
    const name = `user${users.length}`;
    roles.push({ name, permissions: [{ access: 'readwrite', prefix: `/${name}/` }] });
    users.push({ name, roles: [name] });
  }
  writeFileSync(path, stringify(plan));
}

const commandIn = (dir: string, line: string): string[] => [
  process.execPath,
  quorate,
  ...line.split(' '),
  '--dir',
  dir,
];
const apply = 'apply --live --yes';

const etcdctlAt = ({ endpoints, ca, cert, key }: Cluster['access'], line: string): string[] => [
  'etcdctl',
  `--endpoints=${endpoints.join()}`,
  `--cacert=${ca}`,
  `--cert=${cert}`,
  `--key=${key}`,
  ...line.split(' '),
];

async function measureCommands({ dir }: Cluster, count: number, rounds: number): Promise<ReadonlyMap<string, Cost>> {
  say(`commands with ${count} users`);
  growPlan(dir, count);
  await costOfRun(commandIn(dir, apply));
  const lines = {
    status: 'status',
    apply,
    'user add': 'user add NAME --read /new/',
    'user grant': 'user grant NAME --read /more/',
    'user remove': 'user remove NAME --yes',
  };
  const costs = new Map<string, Cost>();
  for (const [label, line] of Object.entries(lines))
    costs.set(label, await medianCost(rounds, (round) => commandIn(dir, line.replace('NAME', `new${count}-${round}`))));
  return costs;
}

/** A `status` that gave up on reading the users would be fast too. */
async function requireCompleteStatus({ dir, access }: Cluster): Promise<void> {
  const last = `user${manyUsers - 1}`;
  await costOfRun(etcdctlAt(access, `user grant-role ${last} root`));
  const { stdout } = await costOfRun(commandIn(dir, 'status --json'));
  if (!JSON.stringify(JSON.parse(stdout).findings).includes(last))
    throw new Error(`status has missed that ${last} is root`);
}

async function measureCluster(cluster: Cluster, rounds: number): Promise<Row[]> {
  const { dir, access } = cluster;
  const etcdctl = await medianCost(rounds, () => etcdctlAt(access, 'endpoint status'));
  const initial = await medianCost(rounds, () => commandIn(dir, 'status'));
  const few = await measureCommands(cluster, fewUsers, rounds);
  const many = await measureCommands(cluster, manyUsers, rounds);
  await requireCompleteStatus(cluster);
  const growth = [...few].flatMap(([label, base]) =>
    comparison(
      `${label}, ${manyUsers} users`,
      many.get(label) ?? assert.fail(label),
      `${label}, ${fewUsers} users`,
      base,
    ),
  );
  return [...comparison('status', initial, 'etcdctl endpoint status', etcdctl), ...growth];
}

/** All of these users share one role. */
async function measureInvitations({ dir }: Cluster): Promise<Row[]> {
  const namesOf = (stem: string): string[] => Array.from({ length: fewUsers }, (_, at) => `${stem}${at}`);
  const path = join(dir, 'quorate.yaml');
  const plan = parse(readFileSync(path, 'utf8'));
  plan.access.users.push(...namesOf('user').map((name) => ({ name, roles: ['app-writer'] })));
  writeFileSync(path, stringify(plan));
  const applied = await costOfRun(commandIn(dir, apply));
  const file = join(dir, 'people.csv');
  writeFileSync(
    file,
    namesOf('guest')
      .map((name) => `${name},app-writer\n`)
      .join(''),
  );
  const invited = await costOfRun([...commandIn(dir, 'invite'), '--from', file]);
  return comparison(`invite --from, ${fewUsers} rows`, invited, `apply, ${fewUsers} new users`, applied);
}

async function tabulate(clusters: readonly Cluster[], measure: (cluster: Cluster) => Promise<Row[]>): Promise<Section> {
  const data: Record<string, Row[]> = {};
  for (const cluster of clusters) data[cluster.engine] = await measure(cluster);
  const tables = Object.entries(data).map(([engine, rows]) => table([engine, 's', 'CPU, s', 'peak MB'], rows));
  return { table: tables.join('\n\n'), data };
}

export const measureStatus = (clusters: readonly Cluster[], rounds: number): Promise<Section> =>
  tabulate(clusters, (cluster) => measureCluster(cluster, rounds));

export const measureInviting = (clusters: readonly Cluster[]): Promise<Section> =>
  tabulate(clusters, measureInvitations);
