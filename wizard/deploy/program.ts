import { execFile } from 'node:child_process';
import { createHash, hash } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { machine, tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { WizardError } from '../errors.js';
import { containerImage } from '../program/archive.js';
import { foldersOf, programFiles } from '../program/contents.js';
import { compressedTar, type Entry, tar } from '../program/tar.js';
import { imageName, version } from '../version.js';
import type { Facts } from './facts.js';
import type { HostRunner } from './host-runner.js';

/** A program as hosts get it: a folder of its own, named by version and content, so that another one goes beside the one that runs. */
export interface Program {
  readonly version: string;
  /** As `uname -m` prints it. */
  readonly architecture: string;
  readonly home: string;
  /** The file behind its command. */
  readonly file: string;
  /** Made when it is first needed: a .tar.gz to unpack in /, or an image. */
  archive(): Promise<Archive>;
}

export interface Archive {
  readonly bytes: Uint8Array;
  readonly sha256: string;
}

export const archiveOf = async (bytes: Uint8Array | Promise<Uint8Array>): Promise<Archive> => ({
  bytes: await bytes,
  sha256: hash('sha256', await bytes),
});

/** Packs once, however many hosts ask for it. */
export function packedOnce(pack: () => Promise<Uint8Array>): Program['archive'] {
  let packed: Promise<Archive> | undefined;
  return () => {
    packed ??= archiveOf(pack());
    return packed;
  };
}

/** An archive to unpack in /. */
export const archiveIn = (files: readonly Entry[]): Promise<Uint8Array> =>
  compressedTar([...foldersOf(files.map(({ path }) => path)), ...files]);

/** This installation. */
export async function ownProgram(): Promise<Program> {
  const whole = createHash('sha256');
  for await (const part of tar(programFiles('/'))) whole.update(part);
  const home = `/opt/quorate/${version()}-${whole.digest('hex').slice(0, 8)}`;
  return {
    ...{ version: version(), architecture: machine(), home },
    file: join(home, 'dist/bundle/main.js'),
    archive: packedOnce(() => archiveIn(programFiles(home))),
  };
}

/** This installation as an image for static pods. The kubelet finds it by the name before the @. */
export async function ownImage(): Promise<Program> {
  const { architecture, home } = await ownProgram();
  const name = `${imageName(version())}@${home.slice(-8)}`;
  return { ...{ version: version(), architecture, home: name, file: name }, archive: packedOnce(containerImage) };
}

export async function bringProgram(program: Program, host: HostRunner, { installed }: Facts): Promise<void> {
  if (installed.includes(program.home)) {
    await host.run('link', [program.home]);
    return;
  }
  const { sha256, bytes } = await program.archive();
  await host.run('program', [sha256, program.home], [bytes]);
}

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
