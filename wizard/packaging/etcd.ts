import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { WizardError } from '../errors.js';
import { archiveIn, type Program, packedOnce } from './release.js';

const execute = promisify(execFile);
const versionMs = 10_000;

/**
 * etcd as its makers publish it: an archive with etcd, etcdctl and, since 3.5, etcdutl; or the binary alone.
 * @throws WizardError `engine-missing`
 */
export async function etcdProgram(path: string): Promise<Program & { readonly sha256: string }> {
  const content = await readFile(path).catch((cause: Error) => {
    throw new WizardError('engine-missing', `can't read ${path}: ${cause.message}`, { path, cause });
  });
  const sha256 = hash('sha256', content);
  await checkSum(path, sha256);
  const binaries = /\.(?:tar\.gz|tgz)$/.test(path) ? await unpacked(path) : new Map([['etcd', content]]);
  const etcd = binaries.get('etcd');
  if (etcd === undefined) throw notEtcd(path, 'it has no file etcd');
  const version = await versionOf(path, etcd);
  const home = `/opt/etcd/${version}-${sha256.slice(0, 8)}`;
  const files = [...binaries].map(([name, content]) => ({
    path: `${home}/bin/${name}`.slice(1),
    mode: 0o755,
    content,
  }));
  return {
    ...{ version, architecture: architectureOf(etcd), home, sha256 },
    file: `${home}/bin/etcd`,
    archive: packedOnce(() => archiveIn(files)),
  };
}

/** Compares the archive with the list of checksums that is published with it, if that lies beside it. */
async function checkSum(path: string, sha256: string): Promise<void> {
  const list = await readFile(join(dirname(path), 'SHA256SUMS'), 'utf8').catch(() => '');
  const line = list
    .split('\n')
    .find((each) => each.endsWith(` ${basename(path)}`) || each.endsWith(`*${basename(path)}`));
  if (line !== undefined && !line.startsWith(sha256)) throw notEtcd(path, 'its checksum is not the one in SHA256SUMS');
}

/** e_machine of an ELF file (elf(5)). */
function architectureOf(binary: Buffer): string {
  const names: Readonly<Record<number, string>> = { 62: 'x86_64', 183: 'aarch64', 21: 'ppc64le', 22: 's390x' };
  return names[binary.readUInt16LE(18)] ?? 'unknown';
}

async function inFolder<Result>(work: (folder: string) => Promise<Result>): Promise<Result> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-'));
  try {
    return await work(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const unpacked = (path: string): Promise<ReadonlyMap<string, Buffer>> =>
  inFolder(async (folder) => {
    await execute('tar', ['-xzf', path, '-C', folder]).catch((cause: Error) => {
      throw notEtcd(path, 'it is not a whole archive', cause);
    });
    const found = await readdir(folder, { recursive: true, withFileTypes: true });
    const binaries = found.filter((file) => file.isFile() && /^etcd(?:ctl|utl)?$/.test(file.name));
    return new Map(
      await Promise.all(
        binaries.map(async ({ name, parentPath }) => [name, await readFile(join(parentPath, name))] as const),
      ),
    );
  });

/** What it says itself, or, if it is for another processor, what its makers call the archive. */
async function versionOf(path: string, etcd: Uint8Array): Promise<string> {
  const said = await inFolder(async (folder) => {
    const file = join(folder, 'etcd');
    await writeFile(file, etcd, { mode: 0o700 });
    return execute(file, ['--version'], { timeout: versionMs }).catch(() => ({ stdout: '' }));
  });
  const found = /^etcd Version: (\S+)/m.exec(said.stdout) ?? /^etcd-v(\d+\.\d+\.\d+)-/.exec(basename(path));
  if (found?.[1] === undefined) throw notEtcd(path, 'it does not say its version');
  return found[1];
}

function notEtcd(path: string, why: string, cause?: Error): WizardError {
  const hint = 'use an archive from https://github.com/etcd-io/etcd/releases, or the file etcd in it';
  return new WizardError('engine-missing', `${path} can't be used as etcd: ${why}`, { path, hint, cause });
}
