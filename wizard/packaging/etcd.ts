import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { WizardError } from '../errors.js';
import { readVerified } from './downloads.js';
import { readElfArchitecture, readElfRequirements } from './elf.js';
import { memoizeArchive, type Release, type ReleaseRequest } from './release.js';
import { packCompressedTar, parentFolderEntries, readArchive, type TarEntry } from './tar.js';

const versionTimeoutMs = 10_000;

/**
 * Reads an official release archive, with etcd, etcdctl and, since 3.5, etcdutl; or the binary alone.
 * @throws WizardError `engine-missing`
 */
export async function etcdRelease(
  path: string,
  { service, say }: Pick<ReleaseRequest, 'service' | 'say'>,
): Promise<Release> {
  const content = await readVerified(path, 'SHA256SUMS');
  const sha256 = hash('sha256', content);
  const binaries = /\.(?:tar\.gz|tgz)$/.test(path)
    ? await unpack(path, content)
    : [{ path: 'etcd', mode: 0o755, content }];
  const etcd = binaries.find((entry) => basename(entry.path) === 'etcd')?.content;
  if (!(etcd instanceof Uint8Array)) throw notEtcd(path, 'it has no file etcd');
  const architecture = readElfArchitecture(etcd);
  if (architecture === undefined) throw notEtcd(path, 'it is not a binary for Linux');
  const version = await readVersion(path, etcd);
  say(`etcd ${version}, SHA-256 ${sha256}`);
  const id = `/opt/${service}/${version}-${sha256.slice(0, 8)}`;
  const files = binaries.map((entry) => ({
    ...entry,
    path: `${id}/bin/${basename(entry.path)}`.slice(1),
    mode: 0o755,
  }));
  const archive = memoizeArchive(() =>
    packCompressedTar([...parentFolderEntries(files.map((file) => file.path)), ...files]),
  );
  return { id, version, architecture, requirements: readElfRequirements(etcd), archive };
}

const unpack = (path: string, content: Uint8Array): Promise<TarEntry[]> =>
  readArchive(content, (name) => /^etcd(?:ctl|utl)?$/.test(basename(name))).catch((cause: Error) => {
    throw notEtcd(path, 'it is not a complete archive', cause);
  });

/** Asks the binary; if it is for another system, takes the version from the official name of the archive. */
async function readVersion(path: string, etcd: Uint8Array): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-'));
  const ask = async (): Promise<string> => {
    await writeFile(join(folder, 'etcd'), etcd, { mode: 0o700 });
    return (await promisify(execFile)(join(folder, 'etcd'), ['--version'], { timeout: versionTimeoutMs })).stdout;
  };
  const said = await ask().catch(() => '');
  await rm(folder, { recursive: true, force: true });
  const found = /^etcd Version: ([\w.+-]+)/m.exec(said) ?? /^etcd-v(\d+\.\d+\.\d+)-/.exec(basename(path));
  if (found?.[1] === undefined) throw notEtcd(path, 'it does not report its version');
  return found[1];
}

function notEtcd(path: string, why: string, cause?: Error): WizardError {
  const hint = 'use an archive from https://github.com/etcd-io/etcd/releases, or the file etcd in it';
  return new WizardError('engine-missing', `${path} can't be used as etcd: ${why}`, { path, hint, cause });
}
