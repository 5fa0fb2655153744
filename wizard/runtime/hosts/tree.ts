import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import { type Archive, archiveOf } from '../../packaging/release.js';
import { memberTree } from '../../workspace/layout.js';
import type { HostRunner } from './host-runner.js';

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
