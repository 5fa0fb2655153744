// `npm run bench`: compares three members of ours with three of the installed etcd on this machine, in alternating
// rounds. Both use mutual TLS and auth, and are created from the same plan. Prints Markdown tables, and writes
// bench/results/latest.json and, with --write, bench/README.md. `npm run bench -- --help` lists the options.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isMlDsa, type KeyType } from '#pki';
import { measureMemory, measureOutages, measureRestarts, storesOf } from './application.ts';
import { measureLocalApply, measureServerApply } from './applying.ts';
import { measureBackup } from './backup.ts';
import { type Builds, measureBaseline } from './baseline.ts';
import { measureCliffs } from './cliffs/cliffs.ts';
import { dimensions } from './cliffs/shape.ts';
import { begin, type Cluster, down, engines, project } from './clusters.ts';
import { measureDeletes } from './deletes.ts';
import { measureDisks } from './disks.ts';
import { grantTemporarily } from './end-dates.ts';
import { measureFailover } from './failover.ts';
import { goLoads, measureGoClient } from './go-client.ts';
import { measureHandover } from './handover.ts';
import { measureHistory } from './history.ts';
import { measureIssuing } from './issuing.ts';
import { measureJoining } from './joining.ts';
import { measureKubernetes } from './kubernetes.ts';
import { measureLarge } from './large.ts';
import { measureLists } from './lists.ts';
import { measureNeighbours } from './neighbours.ts';
import { measureOnboarding } from './onboarding.ts';
import { measurePeople } from './people.ts';
import { memoryMegabytes, say } from './processes.ts';
import { conditions, writeTables } from './readme.ts';
import { measureReconnecting } from './reconnecting.ts';
import { measureReturning } from './returning.ts';
import { measureRewriting } from './rewriting.ts';
import { measureSaturated } from './saturated.ts';
import { measure, type Section, sectionOf } from './section.ts';
import { loads, measureLargePuts, measureServing } from './serving.ts';
import { measureStarts } from './starting.ts';
import { measureStopping } from './stopping.ts';
import { measureSustained } from './sustained.ts';
import { measureToolkit } from './toolkit/toolkit.ts';
import { measureCrowd, measureDelivery } from './watching.ts';

const { values: options } = parseArgs({
  options: {
    /** By default without the sections that take long. */
    sections: { type: 'string', default: 'crowd,delivery,serving,values,failover' },
    /**
     * For `serving`, `go-client`, `baseline`, `end-dates`, `sustained`, `returning`, `outages` and `cliffs`: only the loads or
     * dimensions whose name starts with one of these words.
     */
    loads: { type: 'string', default: '' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    starts: { type: 'string', default: '5' },
    keys: { type: 'string', default: '1000000' },
    /** The amount of data in the sections `lists`, `joining`, `rewriting` and `kubernetes`. */
    megabytes: { type: 'string', default: '500' },
    /** For the sections `sustained` (default 5), `kubernetes` (default 20) and `memory` (default 30). */
    minutes: { type: 'string' },
    /** For the section `history`. */
    users: { type: 'string', default: '1000' },
    /** For the section `toolkit`: the numbers of users, and how many roles each user has. */
    sizes: { type: 'string', default: '3,200,2000' },
    'roles-each': { type: 'string', default: '1' },
    /**
     * For the sections `baseline`, `restarts`, `stopping`, `outages` and `memory`: the dist/bundle/main.js of another
     * build to compare with.
     */
    baseline: { type: 'string' },
    /** Sections that start a cluster of each engine start only this one. */
    engine: { type: 'string' },
    /** Puts the tables into bench/README.md. */
    write: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

if (options.write && options.baseline !== undefined)
  throw new Error('the published tables compare only with etcd: use --write without --baseline');

const rounds = Number(options.rounds);
const seconds = Number(options.seconds);
const sustainedMinutes = Number(options.minutes ?? 5);
const memoryMinutes = Number(options.minutes ?? 30);
const words = options.loads.split(',');
const isChosen = (name: string): boolean => words.some((word) => name.startsWith(word));
const chosenLoads = Object.keys(loads).filter(isChosen);
const chosenEngines = engines.filter((engine) => engine === (options.engine ?? engine));
const stores = storesOf(chosenEngines, options.baseline);

const folder = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
const running: string[] = [];

/** Creates a new cluster of each engine. */
async function beginBoth(name: string, basePort: number, keyType?: KeyType): Promise<readonly Cluster[]> {
  const clusters: Cluster[] = [];
  for (const [n, engine] of engines.entries()) {
    if (engine !== (options.engine ?? engine) || (engine === 'etcd' && isMlDsa(keyType))) continue;
    const dir = join(folder, `${name}-${engine}`);
    running.push(dir);
    clusters.push(await begin(engine, dir, basePort + n * 100, keyType));
  }
  return clusters;
}

async function stopAll(): Promise<void> {
  for (const dir of running.splice(0)) {
    await down(dir).catch((error: unknown) => say(String(error)));
    rmSync(dir, { recursive: true, force: true });
  }
}

async function beginFresh(): Promise<readonly Cluster[]> {
  await stopAll();
  return beginBoth('fresh', 23_000);
}

async function beginWithKeyType(keyType: KeyType): Promise<readonly Cluster[]> {
  await stopAll();
  return beginBoth(keyType, 23_000, keyType);
}

async function beginBuilds(): Promise<Builds> {
  if (options.baseline === undefined) throw new Error('the section baseline needs --baseline');
  const own = join(folder, 'own');
  const other = join(folder, 'baseline');
  running.push(own, other);
  return [await begin('included', own, 23_000), await begin('included', other, 23_100, undefined, options.baseline)];
}

/** Two clusters of the included store, of which the first has 10,000 dated grants. */
async function beginWithEndDates(): Promise<Builds> {
  const [dated, plain] = [join(folder, 'dated'), join(folder, 'plain')];
  running.push(dated, plain);
  return [await grantTemporarily(await begin('included', dated, 23_000)), await begin('included', plain, 23_100)];
}

async function measureServingAndRest(clusters: readonly Cluster[]): Promise<Section> {
  const rest = await measure(clusters, 1, {
    'memory of an idle member': async ({ pids }) => ({ MB: memoryMegabytes(pids).now }),
  });
  // V8 compiles a member's code while it serves its first requests.
  await measureServing(clusters, chosenLoads, 1, seconds);
  return sectionOf(rest, await measureServing(clusters, chosenLoads, rounds, seconds));
}

/** What measures each section, and how. */
const sections: Readonly<Record<string, readonly [how: string, work: () => Promise<Section>]>> = {
  starts: [`Median of ${options.starts} starts`, () => measureStarts(folder, Number(options.starts))],
  applying: [`Medians of ${rounds} rounds`, async () => measureLocalApply(await beginFresh(), rounds)],
  deploying: [`Medians of ${rounds} runs`, () => measureServerApply(folder, rounds)],
  issuing: [`Medians of ${rounds} rounds`, () => measureIssuing(folder, rounds)],
  crowd: [`Medians of ${rounds} rounds, each on fresh clusters`, () => measureCrowd(beginFresh, rounds, seconds)],
  delivery: [
    `Medians of ${rounds} rounds of ${seconds} s`,
    async () => measureDelivery(await beginBoth('delivery', 23_200), rounds, seconds),
  ],
  serving: [
    `Medians of ${rounds} rounds of ${seconds} s, after one that is not counted`,
    async () => measureServingAndRest(await beginBoth('serving', 23_400)),
  ],
  'go-client': [
    `Medians of ${rounds} rounds of ${seconds} s, after one that is not counted`,
    async () => measureGoClient(await beginFresh(), isChosen, rounds, seconds),
  ],
  values: [
    `Medians of ${rounds} rounds of ${seconds} s, each on fresh clusters`,
    async () => sectionOf(await measureLargePuts(beginFresh, rounds, seconds)),
  ],
  baseline: [
    `Means of ${rounds * seconds} s each, in alternating slices`,
    async () => measureBaseline(await beginBuilds(), isChosen, rounds * seconds),
  ],
  'end-dates': [
    `Means of ${rounds * seconds} s each, in alternating slices`,
    async () => measureBaseline(await beginWithEndDates(), isChosen, rounds * seconds, ['with dates', 'without']),
  ],
  sustained: [
    `One run of ${sustainedMinutes} min each`,
    () => measureSustained(beginFresh, isChosen, 60 * sustainedMinutes),
  ],
  failover: [`Medians of ${rounds} rounds`, async () => measureFailover(await beginFresh(), rounds)],
  handover: [`Totals of ${rounds} rounds`, async () => measureHandover(await beginFresh(), rounds)],
  restarts: ['One run', () => measureRestarts(stores, rounds)],
  stopping: ['One stop each', () => measureStopping(stores)],
  outages: [`Totals of ${rounds} runs`, () => measureOutages(stores, isChosen, rounds)],
  memory: [`One run of ${memoryMinutes} min`, () => measureMemory(stores, memoryMinutes)],
  reconnecting: [`Medians of ${rounds} rounds`, () => measureReconnecting(beginWithKeyType, rounds)],
  neighbours: [
    `One round of ${seconds} s each`,
    async () => measureNeighbours(await beginBoth('neighbours', 23_800), seconds),
  ],
  disks: [
    `Medians of ${rounds} rounds of ${seconds} s; one hang`,
    async () => measureDisks(await beginFresh(), rounds, seconds),
  ],
  lists: [
    `One run; for later lists, medians of ${rounds} rounds`,
    () => measureLists(beginFresh, Number(options.megabytes), rounds),
  ],
  cliffs: ['One run', () => measureCliffs(beginFresh, dimensions.filter(isChosen))],
  joining: ['One run', async () => measureJoining(await beginFresh(), Number(options.megabytes))],
  returning: ['One run', () => measureReturning(beginFresh, isChosen)],
  rewriting: ['One run', async () => measureRewriting(await beginFresh(), Number(options.megabytes))],
  saturated: [`Medians of ${rounds} rounds, each on fresh clusters`, () => measureSaturated(beginFresh, rounds)],
  deletes: ['One run', async () => measureDeletes(await beginFresh())],
  kubernetes: [
    'One run',
    async () => measureKubernetes(await beginFresh(), Number(options.megabytes), Number(options.minutes ?? 20)),
  ],
  onboarding: [`Medians of ${rounds} rounds`, async () => measureOnboarding(await beginFresh(), rounds)],
  toolkit: [
    `Medians of ${rounds} runs; ${5 * rounds} of the short commands, and one of init, rotate-ca and each batch`,
    () =>
      measureToolkit({
        folder,
        engine: chosenEngines[0] ?? 'included',
        sizes: options.sizes.split(',').map(Number),
        rolesEach: Number(options['roles-each']),
        rounds,
      }),
  ],
  people: ['One run', async () => measurePeople(await beginBoth('people', 24_000))],
  history: ['Medians of 5 runs', async () => measureHistory(await beginBoth('history', 24_200), Number(options.users))],
  backup: ['One run', () => measureBackup(folder)],
  large: [
    rounds === 1 ? 'One run' : `One filling; medians of ${rounds} rounds`,
    async () => measureLarge(await beginBoth('large', 23_600), Number(options.keys), rounds),
  ],
};

const usage = `npm run bench -- [--sections ${Object.keys(sections).join(',')}] [--loads WORD,…] [--rounds 5] [--seconds 4] [--starts 5] [--keys 1000000] [--megabytes 500] [--minutes N] [--users 1000] [--sizes 3,200,2000] [--roles-each 1] [--baseline MAIN.JS] [--engine included] [--write]
loads: ${Object.keys(loads).join('; ')}
loads of go-client: ${Object.keys(goLoads).join('; ')}
`;

async function measureAll(names: readonly string[]): Promise<void> {
  const data: Record<string, unknown> = {};
  for (const name of names) {
    const [how, work] = sections[name] ?? [];
    if (work === undefined) continue;
    const section = await work();
    await stopAll();
    data[name] = section.data;
    const tables = `${section.table}\n\n${how}; ${conditions()}`;
    process.stdout.write(`${tables}\n\n`);
    if (options.write && process.exitCode === undefined) writeTables(name, tables);
  }
  const results = join(project, 'bench', 'results');
  mkdirSync(results, { recursive: true });
  writeFileSync(join(results, 'latest.json'), JSON.stringify({ options, data }, null, 2));
}

try {
  const names = options.sections.split(',');
  const unknown = names.find((name) => sections[name] === undefined);
  if (unknown !== undefined) say(`unknown section "${unknown}"`);
  if (options.help || unknown !== undefined) process.stderr.write(usage);
  else await measureAll(names);
} finally {
  await stopAll();
  rmSync(folder, { recursive: true, force: true });
}
