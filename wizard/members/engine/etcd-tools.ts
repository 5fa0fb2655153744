// etcd, etcdctl and etcdutl on this machine.

import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import { ensureFolder, pathExists, replaceFile } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';
import { findInPath } from '../../util/find-in-path.ts';
import type { DownloadOptions } from '../packaging/downloads.ts';
import type { TarEntry } from '../packaging/tar.ts';

/** Not in the cache, which may be deleted: the data of members depends on this version. */
const toolsFolder = (): string => join(process.env.XDG_DATA_HOME || join(homedir(), '.local/share'), 'quorate/bin');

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
export async function installEtcdTools(source: string, options: DownloadOptions): Promise<string> {
  const { binaries } = await readLocalEtcd(source, options);
  await ensureFolder(toolsFolder());
  for (const { path, content = '' } of binaries) await replaceFile(join(toolsFolder(), basename(path)), content, 0o755);
  return toolsFolder();
}
