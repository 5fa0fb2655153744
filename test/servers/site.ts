import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { defaultEtcdVersion } from '../../wizard/members/engine/etcd-versions.ts';
import type { EngineName } from '../../wizard/plan/plan.ts';
import { kitIn, runEtcdctl } from '../support/etcdctl.ts';
import { engineText, flawedEtcd } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { type Admin, adminAt, adminIn } from './quorate.ts';
import type { Server, Servers } from './servers.ts';

type Network = Pick<Servers<0>, 'admin' | 'sshConfig'> & { readonly servers: readonly Server[] };

export interface PlanOptions {
  readonly engine: EngineName;
  readonly name?: string;
  readonly run?: string;
  /** More fields of each member. */
  readonly ports?: string;
}

/** A new folder with nothing but a plan: a member on each server, and the users app and eve. */
export async function folderWithPlan(t: ExecutionContext, network: Network, options: PlanOptions): Promise<Admin> {
  const { engine, name = 'demo', run = 'systemd', ports = '' } = options;
  const made = await adminIn(t, network);
  const isEtcdPod = engine === 'etcd' && run.startsWith('static-pod');
  const ofEngine = isEtcdPod ? `engine: etcd, etcdVersion: ${defaultEtcdVersion}` : engineText(engine);
  const plan = `version: 1
cluster: { name: ${name}, ${ofEngine}, run: ${run}, ssh: { config: ${network.sshConfig} } }
members:
${network.servers.map(({ address }, at) => `  - { name: m${at + 1}, host: ${address}${ports} }`).join('\n')}
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users:
    - { name: app, roles: [writer] }
    - { name: eve, roles: [writer] }
`;
  await writeFile(join(made.dir, 'quorate.yaml'), plan);
  return made;
}

export async function copyOf(t: ExecutionContext, network: Network, { dir }: Admin): Promise<Admin> {
  const copy = temporaryFolder(t);
  await execute('cp', ['-a', `${dir}/.`, copy]);
  return adminAt(t, network, copy);
}

/**
 * Runs etcdctl against the first server with a copy of the user's kit. Resolves to its output, to `refused` if it is
 * denied or rejected, or else to `failed: ` and its log.
 */
export async function clientOf(t: ExecutionContext, network: Network, { dir }: Pick<Admin, 'dir'>, user: string) {
  const kit = temporaryFolder(t);
  await execute('cp', ['-a', `${dir}/users/${user}/.`, kit]);
  const options = {
    ...kitIn(kit, user),
    endpoints: [`https://${network.servers[0]?.address}:2379`],
    on: network.admin,
  };
  return async (...args: readonly string[]): Promise<string> => {
    const { outcome, stdout, stderr } = await runEtcdctl(options, ...args);
    if (outcome === 'unavailable') return `failed: ${stderr}`;
    return outcome === 'allowed' ? stdout.trim() : 'refused';
  };
}

/** Writes the plan to the members' files in DIR, and changes no host. */
export const writeMemberFiles = ({ dir, runOk }: Admin): Promise<string> =>
  runOk('deploy', '--script', join(dir, 'scripts'));

/** Writes the installer of m1, and copies it to /root/NAME on the server. */
export async function copyInstaller(
  admin: Admin,
  server: Server,
  name: string,
  ...args: readonly string[]
): Promise<void> {
  await admin.runOk('deploy', 'm1', '--script', join(admin.dir, 'scripts'), ...args);
  await copyFile(join(admin.dir, 'scripts/install-m1.sh'), join(server.disk, 'root', name));
}

/**
 * Asserts that a command fails.
 * @returns what it says on stderr
 */
export async function refused(t: ExecutionContext, { quorate }: Admin, ...args: readonly string[]): Promise<string> {
  const { code, stderr } = await quorate(...args);
  t.is(code, 1, `${args.join(' ')}: ${stderr}`);
  return stderr;
}

/**
 * Asserts that a command ends with steps that remain.
 * @returns what it says on stderr
 */
export async function leavesSteps(
  t: ExecutionContext,
  { quorate }: Admin,
  ...args: readonly string[]
): Promise<string> {
  const { code, stderr } = await quorate(...args);
  t.is(code, 2, `${args.join(' ')}: ${stderr}`);
  return stderr;
}

/** The files of a member on its host, and its process. */
export const stateOf = (server: Server): Promise<string> =>
  server.run(
    'find /etc/quorate* /etc/systemd/system -type f -exec sha256sum {} + | sort; systemctl show -p InvocationID quorate etcd',
  );

/**
 * Asserts that `doctor` has found no problem but those of the programs that servers get without a network: this
 * machine's Node.js and etcd. The age of the table of etcd's flaws depends on the calendar.
 */
export function assertNoProblems(t: ExecutionContext, output: string): void {
  const count = (pattern: RegExp): number => output.match(pattern)?.length ?? 0;
  const errors = count(new RegExp(`^error the cluster: etcd ${flawedEtcd()} `, 'gm'));
  const warnings = count(/on\s+(the\s+outdated\s+Node\.js|Node\.js\s+\S+\s+whose)|over\s+six\s+months\s+ago/g);
  const summary = errors + warnings === 0 ? 'no problems found' : `${errors} errors?, ${warnings} warning`;
  t.regex(output, new RegExp(`^${summary}`, 'm'));
}
