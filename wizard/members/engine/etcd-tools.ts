// etcd, etcdctl and etcdutl on this machine.

import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { ensureFolder, pathExists, replaceFile } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';
import { findInPath } from '../../util/find-in-path.ts';
import { type DownloadOptions, isVersion } from '../packaging/downloads.ts';
import { isEtcdArchive } from '../packaging/etcd-archive.ts';
import type { TarEntry } from '../packaging/tar.ts';

/** Not in the cache, which may be deleted: the data of members depends on this version. */
const dataHome = (): string => join(process.env.XDG_DATA_HOME || join(homedir(), '.local/share'), 'quorate');

const toolsFolder = (): string => join(dataHome(), 'bin');

const maxArchiveBytes = 2 ** 28;

/** By path. The wizard builds its plan again for every answer. */
const archiveDigests = new Map<string, string>();

function readArchiveDigest(path: string): string {
  const found = statSync(path);
  if (found.isFile() && found.size <= maxArchiveBytes) return hash('sha256', readFileSync(path)).slice(0, 12);
  throw new WizardError('engine-missing', `${path} is not a release archive of etcd`);
}

/**
 * Returns the binary that local members run for `--etcd SOURCE`. A binary is used where it is. Each version and each
 * archive is unpacked into a folder of its own, so that it never replaces the etcd of another cluster.
 * @param source - a version, or a file that exists
 */
export function localEtcdPathFor(source: string): string {
  if (isVersion(source)) return join(dataHome(), `etcd-${source.replace(/^v/, '')}`, 'etcd');
  const path = resolve(source);
  if (!isEtcdArchive(path)) return path;
  return join(dataHome(), `etcd-${archiveDigests.getOrInsertComputed(path, readArchiveDigest)}`, 'etcd');
}

/** The program in PATH, or else the one that the wizard has installed. */
export async function findEtcdTool(name: string): Promise<string | undefined> {
  const installed = join(toolsFolder(), name);
  return (await findInPath(name)) ?? ((await pathExists(installed)) ? installed : undefined);
}

/**
 * The binaries for this machine, and their version.
 * @param source - a path, or a version to download
 * @throws {@link WizardError} `engine-missing`
 */
export async function readLocalEtcd(
  source: string,
  options: DownloadOptions,
): Promise<{ readonly binaries: readonly TarEntry[]; readonly version: string }> {
  if (process.platform !== 'linux')
    throw new WizardError('engine-missing', 'there is no etcd in PATH, and Quorate installs it only on Linux', {
      hint: 'use the included store, or install etcd; on macOS: brew install etcd',
    });
  const { readEtcd } = await import('../packaging/etcd.ts');
  return readEtcd(source, { ...options, architecture: undefined });
}

/**
 * @returns their folder
 * @throws The errors of `readLocalEtcd`
 */
export async function installEtcdTools(
  source: string,
  options: DownloadOptions,
  folder = toolsFolder(),
): Promise<string> {
  const { binaries } = await readLocalEtcd(source, options);
  await ensureFolder(folder);
  for (const { path, content = '' } of binaries) await replaceFile(join(folder, basename(path)), content, 0o755);
  return folder;
}
