import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { stat, writeFile } from 'node:fs/promises';
import { machine, tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { WizardError } from '../../util/errors/errors.ts';
import { withTemporaryFolder } from '../../util/resources.ts';
import { downloadEtcd, etcdSums, isVersion, readVerified } from './downloads.ts';
import { readElfArchitecture, readElfRequirements } from './elf.ts';
import { isEtcdArchive } from './etcd-archive.ts';
import { type DeployedRelease, memoizeArchive, type Release, type ReleaseRequest } from './release.ts';
import { packCompressedTar, parentFolderEntries, readArchive, type TarEntry } from './tar.ts';

const versionTimeoutMs = 10_000;

/** Go's names of processors, where they differ from those of `uname -m`. */
const goArchitectures: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' };

export type EtcdRequest = Pick<ReleaseRequest, 'architecture' | 'signal' | 'progress'>;

/**
 * Reads an official release archive, with etcd, etcdctl and, since 3.5, etcdutl; or the binary alone.
 * @param source - a path, or a version to download
 * @throws {@link WizardError} `engine-missing`
 */
export async function readEtcd(source: string, request: EtcdRequest) {
  const wanted = request.architecture ?? machine();
  const path =
    isVersion(source) && !(await isFile(source))
      ? await downloadEtcd(source.replace(/^v/, ''), goArchitectures[wanted] ?? wanted, request)
      : resolve(source);
  const content = await readVerified(path, etcdSums);
  const sha256 = hash('sha256', content);
  const binaries = isEtcdArchive(path) ? await unpack(path, content) : [{ path: 'etcd', mode: 0o755, content }];
  const etcd = binaries.find((entry) => basename(entry.path) === 'etcd')?.content;
  if (!(etcd instanceof Uint8Array)) throw notEtcd(path, 'it has no file etcd');
  const architecture = readElfArchitecture(etcd);
  if (architecture === undefined) throw notEtcd(path, 'it is not a binary for Linux');
  return { binaries, etcd, architecture, sha256, version: await readVersion(path, etcd) };
}

const isFile = (path: string): Promise<boolean> =>
  stat(path).then(
    (found) => found.isFile(),
    () => false,
  );

/** @throws The errors of `readEtcd` */
export async function etcdRelease(source: string, request: ReleaseRequest): Promise<Release> {
  const { service, say } = request;
  const { binaries, etcd, architecture, sha256, version } = await readEtcd(source, request);
  say(`etcd ${version}, SHA-256 ${sha256}`);
  return toRelease({ id: releaseId(service, version, sha256), version, architecture }, binaries, etcd);
}

/**
 * Copies the etcd of a member's host. The copy is never run on this machine.
 * @returns Undefined if that etcd is not a binary, but for example a script that starts one.
 */
export async function copyOfEtcd(deployed: DeployedRelease, service: string): Promise<Release | undefined> {
  const { version, architecture } = deployed;
  const binaries = (await deployed.read()).filter(({ path, content }) => isEtcdTool(path) && content !== undefined);
  const etcd = binaries.find(({ path }) => basename(path) === 'etcd')?.content;
  if (!(etcd instanceof Uint8Array) || readElfArchitecture(etcd) === undefined) return undefined;
  const isRelease = deployed.id.startsWith(`/opt/${service}/${version}-`);
  const id = isRelease ? deployed.id : releaseId(service, version, hash('sha256', etcd));
  return toRelease({ id, version, architecture }, binaries, etcd);
}

const releaseId = (service: string, version: string, sha256: string): string =>
  `/opt/${service}/${version}-${sha256.slice(0, 8)}`;

const isEtcdTool = (path: string): boolean => /^etcd(?:ctl|utl)?$/.test(basename(path));

function toRelease(
  { id, version, architecture }: Required<Pick<Release, 'id' | 'version' | 'architecture'>>,
  binaries: readonly TarEntry[],
  etcd: Uint8Array,
): Release {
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
  readArchive(content, isEtcdTool).catch((cause: Error) => {
    throw notEtcd(path, 'it is not a complete archive', cause);
  });

const printVersion = async (file: string): Promise<string> =>
  (await promisify(execFile)(file, ['--version'], { timeout: versionTimeoutMs })).stdout;

async function printVersionOfCopy(etcd: Uint8Array): Promise<string> {
  return withTemporaryFolder(async (folder) => {
    await writeFile(join(folder, 'etcd'), etcd, { mode: 0o700 });
    return await printVersion(join(folder, 'etcd'));
  });
}

/** Asks the binary; if it can't run here, takes the version from the official name of the archive. */
async function readVersion(path: string, etcd: Uint8Array): Promise<string> {
  const printed = isEtcdArchive(path)
    ? printVersionOfCopy(etcd)
    : printVersion(path).catch(() => printVersionOfCopy(etcd));
  const output = await printed.catch(({ code }: NodeJS.ErrnoException) => String(code));
  const [, version] = /^etcd Version: ([\w.+-]+)/m.exec(output) ?? /^etcd-v(\d+\.\d+\.\d+)-/.exec(basename(path)) ?? [];
  if (version !== undefined) return version;
  if (output !== 'EACCES') throw notEtcd(path, 'it does not report its version');
  throw new WizardError(
    'engine-missing',
    `the version of ${path} is unknown: programs can't run in ${tmpdir()} (noexec)`,
    {
      path,
      hint: 'set TMPDIR to another folder',
    },
  );
}

function notEtcd(path: string, why: string, cause?: Error): WizardError {
  const hint = 'use an archive from https://github.com/etcd-io/etcd/releases, or the file etcd in it';
  return new WizardError('engine-missing', `${path} can't be used as etcd: ${why}`, { path, hint, cause });
}
