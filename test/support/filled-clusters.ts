import { cpSync, mkdtempSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { TestCluster } from './local-cluster.js';
import { execute } from './programs.js';
import type { Ended } from './quorate.js';

export const engines = ['included', 'etcd'] as const;

/** Runs a command that has to succeed, and returns all of its output. */
export async function succeed(t: ExecutionContext, running: Promise<Ended>): Promise<string> {
  const { code, stdout, stderr } = await running;
  t.is(code, 0, stdout + stderr);
  return stdout + stderr;
}

/** Returns the output of etcdctl, including its error message. */
export type Etcdctl = (...args: readonly string[]) => Promise<string>;

export const etcdctlWith =
  (flags: readonly string[]): Etcdctl =>
  (...args) =>
    execute('etcdctl', [...flags, ...args], {
      env: { ...process.env, ETCDCTL_API: '3' },
      timeout: 30_000,
    }).then(
      ({ stdout, stderr }) => stdout + stderr,
      ({ stdout, stderr }: { stdout: string; stderr: string }) => stdout + stderr,
    );

/** The flags of etcdctl for the first member, with a copy of the user's kit. */
export function kitFlags(cluster: TestCluster, user: string): readonly string[] {
  const kit = mkdtempSync(cluster.at('../kit-'));
  cpSync(cluster.at(`users/${user}`), kit, { recursive: true });
  return [
    `--endpoints=https://127.0.0.1:${cluster.members[0]?.clientPort}`,
    `--cacert=${join(kit, 'ca.crt')}`,
    `--cert=${join(kit, `${user}.crt`)}`,
    `--key=${join(kit, `${user}.key`)}`,
  ];
}

export const etcdctlAs = (cluster: TestCluster, user: string): Etcdctl => etcdctlWith(kitFlags(cluster, user));

/** Stops the members and moves their data away, as the manual says before a restore. */
export async function discardData(t: ExecutionContext, cluster: TestCluster): Promise<void> {
  await succeed(t, cluster.run(['down']));
  renameSync(cluster.at('data'), mkdtempSync(cluster.at('../data-')));
}
