import { X509Certificate } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { atPort, isAllowed, kitIn } from './etcdctl.ts';
import type { TestCluster } from './local-cluster.ts';
import { execute } from './programs.ts';
import type { Ended } from './quorate.ts';

/** The files of a client, outside DIR. */
export interface KitCopy {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export { kitIn };

/**
 * Copies a folder of DIR, as an operator does who hands it out.
 * @returns the copy
 */
export function copyOut(cluster: Pick<TestCluster, 'at'>, path: string): string {
  const copy = mkdtempSync(cluster.at('../copy-'));
  cpSync(cluster.at(path), copy, { recursive: true, filter: (from) => from !== cluster.at('data') });
  return copy;
}

export const copyKit = (cluster: TestCluster, user: string): KitCopy => kitIn(copyOut(cluster, `users/${user}`), user);

/**
 * Whether etcdctl can write through every member, on new connections.
 * @throws if one is unavailable
 */
export async function canWrite(
  { members }: Pick<TestCluster, 'members'>,
  kit: KitCopy,
  login?: string,
): Promise<boolean> {
  for (const { clientPort } of members)
    if (!(await isAllowed({ ...atPort(clientPort, kit), login }, 'put', '/app/key', 'value'))) return false;
  return true;
}

export const certificateAt = (path: string): X509Certificate => new X509Certificate(readFileSync(path));

/** Runs a command that has to exit with `code`. */
export async function exits(
  t: ExecutionContext,
  cluster: Pick<TestCluster, 'run'>,
  code: number,
  ...args: readonly string[]
): Promise<Ended> {
  const ended = await cluster.run(args);
  t.is(ended.code, code, `${args.join(' ')}: ${ended.stdout}${ended.stderr}`);
  return ended;
}

/** The number of the first list in m1's revocation file, as openssl reads it. */
export async function listNumberOf(cluster: TestCluster): Promise<number> {
  const path = cluster.at('members/m1/etc/quorate/ca.crl.der');
  const form = readFileSync(path, 'latin1').startsWith('-----') ? 'PEM' : 'DER';
  const { stdout } = await execute('openssl', ['crl', '-in', path, '-inform', form, '-noout', '-crlnumber']);
  return Number.parseInt(stdout.replace(/^crlNumber=(0x)?/, ''), 16);
}
