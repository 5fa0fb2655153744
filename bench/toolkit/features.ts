// The everyday features of each interface: the commands, the library and the portal.

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { quorate } from '../clusters.ts';
import { cpuSeconds, memoryMegabytes, run, say, secondsOf } from '../processes.ts';
import { type Cost, type Costs, costOfRun, medianCost } from './cost.ts';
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
const portalPort = basePort + 90;
/** /proc counts CPU time in hundredths of a second, so a route is measured over several requests. */
const requestsPerRound = 10;

async function measureCommands(population: Population, rounds: number): Promise<Costs> {
  const costs: Record<string, Cost> = {};
  for (const [name, line] of Object.entries(commands))
    costs[name] = await medianCost(rounds, (round) => runCommand(population, line.replace('NAME', `new${round}`)));
  return costs;
}

async function measureRestore(population: Population, rounds: number): Promise<Cost> {
  const file = `${population.dir}.db`;
  await runCommand(population, `snapshot save ${file}`);
  return medianCost(rounds, () => runCommand(population, `snapshot restore ${file} --yes`));
}

/** A `status` that gave up on reading the users would be fast too. */
async function requireCompleteStatus(population: Population): Promise<void> {
  const last = `user${population.users - 1}`;
  const etcdctl = (change: string) => run('etcdctl', [...etcdctlOptions(population), 'user', change, last, 'root']);
  await etcdctl('grant-role');
  const { findings } = JSON.parse((await runCommand(population, 'status --json')).stdout);
  if (!JSON.stringify(findings).includes(last)) throw new Error(`status has missed that ${last} is root`);
  await etcdctl('revoke-role');
}

async function measureLibrary({ program, dir }: Population, rounds: number): Promise<Costs> {
  const caller = fileURLToPath(new URL('library-call.ts', import.meta.url));
  const start = [process.execPath, caller, join(dirname(program), 'index.js'), dir];
  const costs: Record<string, Cost> = {};
  for (const [method, values] of Object.entries(libraryCalls))
    costs[`library: ${method}`] = await medianCost(rounds, (round) =>
      costOfRun([...start, method, JSON.stringify(values).replace('NAME', `called${round}`)]),
    );
  return costs;
}

async function measureRoute({ dir }: Population, route: string): Promise<Cost> {
  const pids = [JSON.parse(readFileSync(join(dir, 'run', 'portal-process.json'), 'utf8')).pid];
  const asRoot = ['--cacert', 'ca.crt', '--cert', 'root.crt', '--key', 'root.key'];
  const urls = Array<string>(requestsPerRound).fill(`https://localhost:${portalPort}${route}`);
  const before = cpuSeconds(pids);
  const seconds = await secondsOf(() => run('curl', ['-fsS', ...asRoot, ...urls], { cwd: join(dir, 'users', 'root') }));
  return {
    seconds: seconds / requestsPerRound,
    cpuSeconds: (cpuSeconds(pids) - before) / requestsPerRound,
    megabytes: memoryMegabytes(pids).peak,
  };
}

async function measurePortal(population: Population, rounds: number): Promise<Costs> {
  await runCommand(population, `apply --live --yes --set portal.host=localhost --set portal.port=${portalPort}`);
  await runCommand(population, 'portal --detach');
  const costs: Record<string, Cost> = {
    invite: await medianCost(rounds, (round) => runCommand(population, `invite guest${round} --role team0`)),
  };
  for (const route of [...portalRoutes, ...(population.program === quorate ? newPortalRoutes : [])])
    costs[`portal: GET ${route}`] = await medianCost(rounds, () => measureRoute(population, route));
  return costs;
}

/** Creates the cluster, measures each feature on it, and stops it. */
export async function measureFeatures(population: Population, rounds: number): Promise<Costs> {
  say(`${population.users} users, ${population.program}`);
  try {
    const init = await initialize(population);
    await addPast(population);
    const costs = {
      init,
      ...(await measureCommands(population, rounds)),
      ...(await measureLibrary(population, rounds)),
      'snapshot restore': await measureRestore(population, rounds),
    };
    await requireCompleteStatus(population);
    const rotation = await runCommand(population, 'cert rotate-ca --yes');
    return { ...costs, 'cert rotate-ca': rotation, ...(await measurePortal(population, rounds)) };
  } finally {
    await runCommand(population, 'down');
  }
}
