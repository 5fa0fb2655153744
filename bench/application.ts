// What an application on etcd's Go client notices of restarts and failures, and how much memory its members use.
import { setTimeout as sleep } from 'node:timers/promises';
import { Application, type ApplicationReport, totalOf } from '../test/interop/application.ts';
import { leaderOutage, rollingRestarts } from '../test/interop/faults.ts';
import { LocalCluster } from '../test/interop/local-cluster.ts';
import { readMemberPid } from '../wizard/dir/pid-files.ts';
import { type EngineName, quorate } from './clusters.ts';
import { table } from './figures.ts';
import { anonymousMegabytes, memoryMegabytes, say } from './processes.ts';
import type { Section } from './section.ts';

/** A store to measure: an engine, and the Quorate build that runs it. */
export interface Store {
  readonly name: string;
  readonly engine: EngineName;
  readonly program: string;
}

export function storesOf(engines: readonly EngineName[], baseline: string | undefined): Store[] {
  const own = engines.map((engine) => ({ name: engine, engine, program: quorate }));
  return baseline === undefined ? own : [...own, { name: 'baseline', engine: 'included', program: baseline }];
}

export async function withCluster<Result>(
  store: Store,
  work: (cluster: LocalCluster) => Promise<Result>,
): Promise<Result> {
  const cluster = await LocalCluster.start(store.engine, 3, store.program);
  try {
    return await work(cluster);
  } finally {
    await cluster.stop();
  }
}

type Columns = Readonly<Record<string, (report: ApplicationReport) => number>>;

const outageColumns: Columns = {
  writes: ({ writes }) => writes,
  failed: ({ failures }) => totalOf(failures),
  'runs with a step back': ({ backwards }) => Math.min(backwards, 1),
  'applied twice': ({ appliedTwice }) => appliedTwice,
  'lost events': ({ lostEvents }) => lostEvents,
  'repeated events': ({ repeatedEvents }) => repeatedEvents,
  'expired leases': ({ expiredLeases }) => expiredLeases,
  'lock held twice': ({ lockOverlaps }) => lockOverlaps,
};

const restartColumns: Columns = {
  ...outageColumns,
  'failed renewals': ({ failedRenewals }) => totalOf(failedRenewals),
};

const totalsOf = (reports: readonly ApplicationReport[], columns: Columns): string[] =>
  Object.values(columns).map((figure) => String(reports.reduce((sum, report) => sum + figure(report), 0)));

type Fault = (cluster: LocalCluster, store: Store, run: number) => Promise<ApplicationReport>;

async function measureFaults(
  stores: readonly Store[],
  faults: readonly (readonly [name: string, fault: Fault])[],
  runs: number,
  columns: Columns,
): Promise<Section> {
  const data: Record<string, ApplicationReport[]> = {};
  for (const [name, fault] of faults) {
    for (const store of stores) {
      const row = `${name}: ${store.name}`;
      data[row] = await withCluster(store, (cluster) => repeat(row, runs, (run) => fault(cluster, store, run)));
    }
  }
  const rows = Object.entries(data).map(([row, reports]) => [row, ...totalsOf(reports, columns)]);
  return { table: table(['', ...Object.keys(columns)], rows), data };
}

async function repeat(
  row: string,
  runs: number,
  work: (run: number) => Promise<ApplicationReport>,
): Promise<ApplicationReport[]> {
  const reports: ApplicationReport[] = [];
  while (reports.length < runs) {
    reports.push(await work(reports.length));
    say(`run ${reports.length}/${runs}, ${row}: ${JSON.stringify(reports.at(-1))}`);
  }
  return reports;
}

export function measureRestarts(stores: readonly Store[], rounds: number): Promise<Section> {
  const restarts: Fault = (cluster, { program }) => rollingRestarts(cluster, Array<string>(rounds).fill(program));
  return measureFaults(stores, [[`${rounds} rolling restarts`, restarts]], 1, restartColumns);
}

export function measureOutages(
  stores: readonly Store[],
  isChosen: (outage: string) => boolean,
  runs: number,
): Promise<Section> {
  const outages = (['frozen', 'cut off'] as const).filter(isChosen);
  const faults = outages.map((outage): [string, Fault] => [
    `leader ${outage}`,
    (cluster, _, run) => leaderOutage(cluster, outage, run),
  ]);
  return measureFaults(stores, faults, runs, outageColumns);
}

/** About five counts and one use of the lock per second. */
const lightPauseMs = 200;

async function useLightly(cluster: LocalCluster, minutes: number): Promise<(string | number)[]> {
  const found = await Promise.all(cluster.members.map((member) => readMemberPid(cluster.dir, member)));
  const pids = found.filter((pid) => pid !== undefined);
  const atStart = memoryMegabytes(pids).now;
  const { writes } = await Application.run(cluster, { pauseMs: lightPauseMs }, () => sleep(minutes * 60_000));
  const { now, peak } = memoryMegabytes(pids);
  return [String(writes), atStart, now, anonymousMegabytes(pids), peak];
}

/** All stores run at the same time. */
export async function measureMemory(stores: readonly Store[], minutes: number): Promise<Section> {
  const rows = await Promise.all(
    stores.map(async (store) => [store.name, ...(await withCluster(store, (cluster) => useLightly(cluster, minutes)))]),
  );
  const head = ['', 'writes', 'MB at the start', 'MB at the end', 'of which not files', 'peak MB'];
  return { table: table(head, rows), data: rows };
}
