// The everyday features of each interface: the commands, the library and the portal.

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { quorate } from '../clusters.ts';
import { cpuSeconds, memoryMegabytes, run, say, secondsOf } from '../processes.ts';
import { type Cost, type Costs, costOfRun, medianOf } from './cost.ts';
import { addPast, basePort, etcdctlOptions, initialize, type Population, runCommand } from './population.ts';

/** In the order in which they run. Each round has its own NAME. */
const commands: Readonly<Record<string, string>> = {
  status: 'status',
  plan: 'plan --live',
  doctor: 'doctor',
  'apply, no change': 'apply --live',
  'user add': 'user add NAME --read /new/',
  'user grant': 'user grant NAME --read /more/',
  'user revoke': 'user revoke NAME --read /more/ --yes',
  'user show': 'user show NAME',
  'user remove': 'user remove NAME --yes',
  'user list': 'user list',
  'access history': 'access history',
  'snapshot save': 'snapshot save FILE --force',
  'snapshot restore': 'snapshot restore FILE --yes',
};

const libraryCalls: Readonly<Record<string, readonly unknown[]>> = {
  status: [],
  changes: [],
  addUser: ['NAME', { read: ['/new/'] }],
  grant: ['NAME', { read: ['/more/'] }],
  revoke: ['NAME', { read: ['/more/'] }],
  removeUser: ['NAME'],
};

const portalRoutes = ['/', '/people', '/people/roles', '/people/history'];
/** The last release lacks these. */
const newPortalRoutes = ['/people/keys?key=/team0/a'];
const portalPortOf = ({ portOffset = 0 }: Population): number => basePort + portOffset + 90;
/** /proc counts CPU time in hundredths of a second, so a route is measured over several requests. */
const requestsPerRound = 10;

/** A `status` that gave up on reading the users would be fast too. */
async function requireCompleteStatus(population: Population): Promise<void> {
  const last = `user${population.users - 1}`;
  const etcdctl = (change: string) => run('etcdctl', [...etcdctlOptions(population), 'user', change, last, 'root']);
  await etcdctl('grant-role');
  const { findings } = JSON.parse((await runCommand(population, 'status --json')).stdout);
  if (!JSON.stringify(findings).includes(last)) throw new Error(`status has missed that ${last} is root`);
  await etcdctl('revoke-role');
}

function callLibrary({ program, dir }: Population, method: string, json: string): Promise<Cost> {
  const caller = fileURLToPath(new URL('library-call.ts', import.meta.url));
  return costOfRun([process.execPath, caller, join(dirname(program), 'index.js'), dir, method, json]);
}

async function measureRoute(population: Population, route: string): Promise<Cost> {
  const { dir } = population;
  const pids = [JSON.parse(readFileSync(join(dir, 'run', 'portal-process.json'), 'utf8')).pid];
  const asRoot = ['--cacert', 'ca.crt', '--cert', 'root.crt', '--key', 'root.key'];
  const urls = Array<string>(requestsPerRound).fill(`https://localhost:${portalPortOf(population)}${route}`);
  const before = cpuSeconds(pids);
  const seconds = await secondsOf(() => run('curl', ['-fsS', ...asRoot, ...urls], { cwd: join(dir, 'users', 'root') }));
  return {
    seconds: seconds / requestsPerRound,
    cpuSeconds: (cpuSeconds(pids) - before) / requestsPerRound,
    megabytes: memoryMegabytes(pids).peak,
  };
}

async function startPortal(population: Population): Promise<void> {
  const port = portalPortOf(population);
  await runCommand(population, `apply --live --yes --set portal.host=localhost --set portal.port=${port}`);
  await runCommand(population, 'portal --detach');
}

type Work = (population: Population, round: number) => Promise<Cost>;

const commandLine =
  (line: string): Work =>
  (population, round) =>
    runCommand(population, line.replace('NAME', `new${round}`).replace('FILE', `${population.dir}.db`));

/** Creates the clusters, and measures each feature on them in turns, so that a drift in the machine's speed hits all. */
export async function measureFeatures(populations: readonly Population[], rounds: number): Promise<readonly Costs[]> {
  const samples = new Map(populations.map((population) => [population, new Map<string, Cost[]>()]));
  const measure = async (name: string, work: Work, { count = rounds, among = populations } = {}): Promise<void> => {
    say(name);
    for (let round = 0; round < count; round += 1)
      for (const population of among) {
        const cost = await work(population, round);
        samples.get(population)?.getOrInsert(name, []).push(cost);
      }
  };
  const forEach = async (work: (population: Population) => Promise<unknown>): Promise<void> => {
    for (const population of populations) await work(population);
  };
  try {
    await measure('init', initialize, { count: 1 });
    await forEach(addPast);
    for (const [name, line] of Object.entries(commands)) await measure(name, commandLine(line));
    for (const [method, values] of Object.entries(libraryCalls))
      await measure(`library: ${method}`, (population, round) =>
        callLibrary(population, method, JSON.stringify(values).replace('NAME', `called${round}`)),
      );
    await forEach(requireCompleteStatus);
    await measure('cert rotate-ca', commandLine('cert rotate-ca --yes'), { count: 1 });
    await forEach(startPortal);
    await measure('invite', commandLine('invite guest-NAME --role team0'));
    for (const route of [...portalRoutes, ...newPortalRoutes]) {
      const among = populations.filter(({ program }) => program === quorate || portalRoutes.includes(route));
      await measure(`portal: GET ${route}`, (population) => measureRoute(population, route), { among });
    }
  } finally {
    await forEach((population) => runCommand(population, 'down'));
  }
  return [...samples.values()].map((byName) =>
    Object.fromEntries(byName.entries().map(([name, costs]) => [name, medianOf(costs)])),
  );
}
