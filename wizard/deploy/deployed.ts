// What `quorate deploy` brought to which host, so that later changes can be told from what is there already.

import { execFile } from 'node:child_process';
import { createHash, hash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { basename, join, relative } from 'node:path';
import { promisify } from 'node:util';
import * as z from 'zod';
import { publicMode, readTextIfPresent, replaceFile } from '#pki';
import { memberFiles, memberTree, runFolder } from '../dir/layout.js';
import type { Member, Plan } from '../plan/plan.js';
import type { HostRunner } from './host-runner.js';
import { type Archive, archiveOf } from './program.js';

const shape = z.record(z.string(), z.string());

export const deployedRecord = (dir: string): string => join(dir, runFolder, 'deployed.json');

async function read(dir: string): Promise<Readonly<Record<string, string>>> {
  const text = await readTextIfPresent(deployedRecord(dir));
  try {
    return text === undefined ? {} : shape.parse(JSON.parse(text));
  } catch {
    return {};
  }
}

/** One hash of all that matters to a member that has run before. */
async function stateOf(dir: string, { name }: Member): Promise<string> {
  const digests = await treeDigests(dir, name);
  const whole = createHash('sha256');
  for (const path of [...digests.keys()].sort()) {
    const file = basename(path);
    // Only for a member's first start.
    if (file === memberFiles.access) continue;
    if (file !== memberFiles.environment) whole.update(`${path} ${digests.get(path)}\n`);
    else whole.update((await readFile(join(dir, memberTree(name), path), 'utf8')).replace(/^ETCD_INITIAL_.*\n/gm, ''));
  }
  return whole.digest('hex');
}

export async function recordDeployed(dir: string, members: readonly Member[]): Promise<void> {
  const states = await Promise.all(members.map(async (member) => [member.name, await stateOf(dir, member)] as const));
  const record = { ...(await read(dir)), ...Object.fromEntries(states) };
  await replaceFile(deployedRecord(dir), `${JSON.stringify(record, undefined, 2)}\n`, publicMode);
}

/** The names of members that `quorate deploy` has started on their hosts. */
export const deployedMembers = async (dir: string): Promise<ReadonlySet<string>> =>
  new Set(Object.keys(await read(dir)));

/** Whether `quorate deploy` brought the cluster to its hosts. */
export const isDeployed = async ({ cluster }: Pick<Plan, 'cluster'>, dir: string): Promise<boolean> =>
  cluster.run !== 'local' && Object.keys(await read(dir)).length > 0;

/** The members whose hosts lack a change. None if the cluster was brought to its hosts by other means. */
export async function awaitingDeploy({ cluster, members }: Plan, dir: string): Promise<readonly Member[]> {
  if (!(await isDeployed({ cluster }, dir))) return [];
  const record = await read(dir);
  const states = await Promise.all(members.map((member) => stateOf(dir, member)));
  return members.filter(({ name }, at) => record[name] !== states[at]);
}

// A member's tree in DIR, which is a copy of what belongs into / on its host.

const archiveBytesMax = 256 * 1024 * 1024;

/** The SHA-256 of each file, by its path on the host. */
export async function treeDigests(dir: string, member: string): Promise<ReadonlyMap<string, string>> {
  const tree = join(dir, memberTree(member));
  const found = await readdir(join(tree, 'etc'), { recursive: true, withFileTypes: true });
  const paths = found.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  const digests = paths.map(async (path) => {
    const content = await readFile(path);
    return [`/${relative(tree, path)}`, hash('sha256', content)] as const;
  });
  return new Map(await Promise.all(digests));
}

export async function treeArchive(dir: string, member: string): Promise<Archive> {
  const { stdout } = await promisify(execFile)('tar', ['-cf', '-', '-C', join(dir, memberTree(member)), 'etc'], {
    encoding: 'buffer',
    maxBuffer: archiveBytesMax,
    // Otherwise the tar of macOS adds a file of attributes to each one.
    env: { ...process.env, COPYFILE_DISABLE: '1' },
  });
  return archiveOf(stdout);
}

/** Copies the whole tree. @param restart whether a running member does not notice the change */
export async function placeTree(host: HostRunner, dir: string, member: string, restart: boolean): Promise<void> {
  const { bytes, sha256 } = await treeArchive(dir, member);
  await host.run('place', [sha256, restart ? 'restart' : 'keep'], [bytes]);
}
