// The states in which a cluster can't do everything. Each has the users app, ann and bob, and the role writer.

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { stopAllMembers } from '../../wizard/members/runtime/local/member-process.ts';
import { stopBackgroundPortal } from '../../wizard/operations/portal/background.ts';
import { HandMadeCluster } from '../lifecycle/adopted/hand-made.ts';
import type { Setup } from '../lifecycle/adopted/setup.ts';
import { programOf, withCommandHost } from '../servers/quorate.ts';
import { bootServers } from '../servers/servers.ts';
import { folderWithPlan } from '../servers/site.ts';
import { temporaryFolder } from '../support/folders.ts';
import { plannedCluster } from '../support/local-cluster.ts';
import { freePort } from '../support/ports.ts';
import { execute } from '../support/programs.ts';
import { type Ended, runHere } from '../support/quorate.ts';
import { inHome } from './fixture.ts';

export interface State {
  /** Runs a command with `--yes`. FILES and SECOND stand for a folder and a free address. */
  run(line: string): Promise<Ended>;
  /** Undoes what commands have done. */
  reset(): Promise<void>;
}

type Runner = (args: readonly string[], environment: NodeJS.ProcessEnv) => Promise<Ended>;

async function runnerIn(home: string, dir: string, run: Runner): Promise<State['run']> {
  const second = `127.0.0.1:${await freePort()},${await freePort()}`;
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

/** A cluster without hosts. `cluster` is added to that section of its plan. */
export async function ownCluster(t: ExecutionContext, cluster: string, lines: readonly string[]): Promise<State> {
  const home = temporaryFolder(t);
  const { dir, writePlan } = await plannedCluster(t, { dir: join(home, 'quorate') });
  writePlan((plan) => `${withUsers(plan).replace('engine: included', cluster)}pki: { keyType: ecdsa-p256 }\n`);
  const run = await runnerIn(home, dir, here(home));
  await prepare(run, [...lines, request]);
  return { run, reset: await saveFolder(t, home, dir) };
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
    async reset() {
      await restore();
      await run('access apply --prune');
    },
  };
}

/** Three hosts with etcd, of which the last is powered off. */
export async function clusterWithHostDown(t: ExecutionContext): Promise<Pick<State, 'run'>> {
  const booted = await bootServers(t, 3);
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
  return { run };
}
