// The states in which a cluster can't do everything. Each has the users app, ann and bob, and the role writer.

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { EtcdClient } from '#cluster';
import { readAccess } from '../../wizard/access/live.ts';
import { membersWithPidFiles, readMemberPid } from '../../wizard/dir/pid-files.ts';
import { stopAllMembers } from '../../wizard/members/runtime/local/member-process.ts';
import { stopBackgroundPortal } from '../../wizard/operations/portal/background.ts';
import { HandMadeCluster } from '../lifecycle/adopted/hand-made.ts';
import type { Setup } from '../lifecycle/adopted/setup.ts';
import { bootInstalledServers } from '../servers/installed.ts';
import { programOf, withCommandHost } from '../servers/quorate.ts';
import { folderWithPlan } from '../servers/site.ts';
import { temporaryFolder } from '../support/folders.ts';
import { plannedCluster } from '../support/local-cluster.ts';
import { freePort } from '../support/ports.ts';
import { execute } from '../support/programs.ts';
import { type Ended, runHere } from '../support/quorate.ts';
import { fingerprintsIn } from '../support/refusals.ts';
import { writeState } from '../support/state.ts';
import { inHome } from './fixture.ts';
import type { Snapshot } from './outcomes.ts';

export interface State {
  /** Runs a command with `--yes`. FILES and SECOND stand for a folder and a free address. */
  run(line: string): Promise<Ended>;
  observe(): Promise<Snapshot>;
  /** Undoes what commands have done. */
  reset(): Promise<void>;
}

type Runner = (args: readonly string[], environment: NodeJS.ProcessEnv) => Promise<Ended>;

async function runnerIn(home: string, dir: string, run: Runner, host = '127.0.0.1'): Promise<State['run']> {
  const second = `${host}:${await freePort()},${await freePort()}`;
  writeFileSync(join(home, 'people.csv'), 'name,roles\nlee,writer\nmax,writer\n');
  return (line) => {
    const words = line.split(' ').map((word) => word.replace('FILES', home).replace('SECOND', second));
    return run([...words, '--yes', '--dir', dir], { HOME: home, QUORATE_CA_NEW_PASSPHRASE: '' });
  };
}

const here =
  (home: string, given: NodeJS.ProcessEnv = {}): Runner =>
  (args, environment) =>
    inHome(home, () => runHere(args, 0, { ...given, ...environment }));

async function prepare(run: State['run'], lines: readonly string[]): Promise<void> {
  for (const line of lines) {
    const { code, stderr } = await run(line);
    if (code === 1) throw new Error(`${line}: ${stderr}`);
  }
}

/** Returns a function that puts the folder back as it is now, after ending the processes of DIR. */
async function saveFolder(t: ExecutionContext, home: string, dir: string): Promise<() => Promise<void>> {
  const copy = temporaryFolder(t);
  await execute('cp', ['-a', `${home}/.`, copy]);
  return async () => {
    await Promise.all([stopBackgroundPortal(dir), stopAllMembers(dir)]);
    rmSync(home, { recursive: true });
    await execute('cp', ['-a', copy, home]);
  };
}

const request = 'user request joe --out FILES';
const withUsers = (plan: string): string =>
  plan
    .replace(
      'prefix: /app/ }] }',
      '$&, { name: unused }, { name: bob-reader, permissions: [{ access: read, prefix: /bob/ }] }',
    )
    .replace('roles: [writer] }', '$&, { name: ann, roles: [writer] }, { name: bob, roles: [bob-reader] }');

async function observeDir(dir: string): Promise<Snapshot> {
  const names = await membersWithPidFiles(dir);
  const pids = await Promise.all(names.map((name) => readMemberPid(dir, name)));
  return { files: new Map(fingerprintsIn(dir)), members: pids.filter(Boolean).join() };
}

interface OwnSetup {
  /** Whether the plan is for an etcd whose files the user copies to hosts that this machine can't reach. */
  readonly isForHosts?: boolean;
  /** The commands that lead to the state. */
  readonly lines: readonly string[];
  /** Whether an earlier command has seen the members on those hosts. */
  readonly wasSeen?: boolean;
}

const forHosts = (plan: string): string =>
  plan.replace('engine: included', 'engine: etcd, run: systemd, filesOnly: true').replace('127.0.0.1', '10.0.0.1');

/** A cluster that Quorate has set up, and that does not respond. */
export async function ownCluster(t: ExecutionContext, { isForHosts, lines, wasSeen }: OwnSetup): Promise<State> {
  const home = temporaryFolder(t);
  const { dir, writePlan } = await plannedCluster(t, { dir: join(home, 'quorate') });
  writePlan((plan) => `${withUsers(isForHosts ? forHosts(plan) : plan)}pki: { keyType: ecdsa-p256 }\n`);
  const run = await runnerIn(home, dir, here(home), isForHosts ? '10.0.0.2' : undefined);
  await prepare(run, [...lines, request]);
  if (wasSeen) {
    writeState(dir, 'auth', 'enabled');
    writeState(dir, 'hasRun', true);
    await prepare(run, lines);
  }
  return { run, observe: () => observeDir(dir), reset: await saveFolder(t, home, dir) };
}

async function readStore({ admin: { ca, certificate, key, endpoints, login } }: HandMadeCluster): Promise<string> {
  const read = (path: string): string => readFileSync(path, 'utf8');
  const options = { endpoints, tls: { ca: read(ca), cert: read(certificate), key: read(key) } };
  const [user = '', password = ''] = login?.split(':') ?? [];
  await using withCertificate = EtcdClient.connect(options);
  const token = login && (await withCertificate.auth.authenticate(user, password));
  await using client = EtcdClient.connect({ ...options, ...(token && { token }) });
  const { users, roles } = await readAccess(client, AbortSignal.timeout(30_000));
  return JSON.stringify([[...users], [...roles]]);
}

export async function adoptedCluster(t: ExecutionContext, setup: Partial<Setup>): Promise<State> {
  const home = temporaryFolder(t);
  const dir = join(home, 'quorate');
  const etcd = await HandMadeCluster.start(temporaryFolder(t), setup);
  t.teardown(() => etcd.close());
  const { args, environment } = etcd.adoption();
  const run = await runnerIn(home, dir, here(home, environment));
  const users = ['user add ann --role writer', 'user add bob --read /bob/'];
  await prepare(run, [args.join(' '), 'role add writer --readwrite /app/', 'role add unused --read /unused/', request]);
  if (setup.key !== 'missing') await prepare(run, users);
  const restore = await saveFolder(t, home, dir);
  return {
    run,
    observe: async () => ({ ...(await observeDir(dir)), access: await readStore(etcd) }),
    async reset() {
      await restore();
      await run('access apply --prune');
    },
  };
}

/** Three hosts with etcd, of which the last is powered off. */
export async function clusterWithHostDown(t: ExecutionContext): Promise<Omit<State, 'reset'>> {
  const booted = await bootInstalledServers(t, 3);
  const network = withCommandHost(t, booted);
  const { dir } = await folderWithPlan(t, network, { engine: 'etcd' });
  const run = await runnerIn(temporaryFolder(t), dir, network.runCommand);
  await prepare(run, [
    `deploy ${programOf('etcd').join(' ')}`,
    'user add ann --role writer',
    'user add bob --read /bob/',
    'role add unused --read /unused/',
    request,
  ]);
  await booted.servers[2].stop();
  return { run, observe: () => observeDir(dir) };
}
