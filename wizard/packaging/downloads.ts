// Fetches official Node.js archives and packages of the npm registry, and keeps them for later runs without a network.

import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ensureFolder, pathExists, publicMode, replaceFile } from '#pki';
import { WizardError } from '../errors.js';
import { readAtMost } from '../input.js';

export interface DownloadOptions {
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

const timeoutMs = 600_000;
const maxBytes = 256 * 1024 ** 2;
const nodeSums = 'SHASUMS256.txt';

const cacheFolder = (): string => join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'quorate');

async function saveInCache(path: string, content: Uint8Array): Promise<void> {
  await ensureFolder(dirname(path));
  await replaceFile(path, content, publicMode);
}

/** The checksum of a file in the output of sha256sum; undefined if it is not listed. */
export function findChecksum(sums: string, name: string): string | undefined {
  const line = sums.split(/\r?\n/).find((each) => each.endsWith(` ${name}`) || each.endsWith(`*${name}`));
  return line?.slice(0, 64);
}

async function download(url: string, { signal, progress }: DownloadOptions): Promise<Buffer> {
  progress(`downloading ${url}`);
  try {
    const response = await fetch(url, { signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) });
    if (!response.ok || response.body === null) throw new Error(`HTTP status ${response.status}`);
    return await readAtMost(response.body, maxBytes, () => new Error('it is too large'));
  } catch (cause) {
    signal.throwIfAborted();
    const { message } = (cause as Error).cause instanceof Error ? ((cause as Error).cause as Error) : (cause as Error);
    const hint =
      'download the .tar.gz for linux from https://nodejs.org, and name it with --node FILE; or set NODEJS_ORG_MIRROR';
    throw new WizardError('engine-missing', `can't download ${url}: ${message}`, { cause, hint });
  }
}

/**
 * Downloads an official archive, and verifies it with the checksums that are published beside it.
 * @param cpu `x64` or `arm64` @returns its path @throws WizardError `engine-missing`
 */
export async function downloadNode(version: string, cpu: string, options: DownloadOptions): Promise<string> {
  const name = `node-v${version}-linux-${cpu}.tar.gz`;
  const path = join(cacheFolder(), `node-v${version}`, name);
  if (await pathExists(path)) return path;
  const base = `${(process.env.NODEJS_ORG_MIRROR || 'https://nodejs.org/dist').replace(/\/$/, '')}/v${version}`;
  const sums = await download(`${base}/${nodeSums}`, options);
  const archive = await download(`${base}/${name}`, options);
  if (hash('sha256', archive) !== findChecksum(sums.toString(), name))
    throw new WizardError('engine-missing', `${base}/${name} does not have the checksum in ${nodeSums}`, {
      hint: 'run the same command again; if it fails again, do not trust that server',
    });
  await saveInCache(join(dirname(path), nodeSums), sums);
  await saveInCache(path, archive);
  return path;
}

/** Reads an archive, and verifies it if the list of checksums `sumsFile` lies beside it. @throws WizardError `engine-missing` */
export async function readVerified(path: string, sumsFile = nodeSums): Promise<Buffer> {
  const content = await readFile(path).catch((cause: Error) => {
    throw new WizardError('engine-missing', `can't read ${path}: ${cause.message}`, { path, cause });
  });
  const sum = findChecksum(await readFile(join(dirname(path), sumsFile), 'utf8').catch(() => ''), basename(path));
  if (sum === undefined || sum === hash('sha256', content)) return content;
  const hint = 'delete it, and download it again';
  throw new WizardError('engine-missing', `${path}: its checksum is not the one in ${sumsFile}`, { path, hint });
}

/** Fetches a package with npm, which knows the user's registry, proxy and credentials, and verifies it. @throws WizardError `engine-missing` */
export async function downloadPackage(
  name: string,
  version: string,
  { signal, progress }: DownloadOptions,
): Promise<Buffer> {
  const path = join(cacheFolder(), 'packages', `${name.replace('/', '+')}-${version}.tgz`);
  if (await pathExists(path)) return readFile(path);
  progress(`downloading ${name} ${version}`);
  const folder = await mkdtemp(join(tmpdir(), 'quorate-'));
  try {
    const args = ['pack', `${name}@${version}`, '--ignore-scripts', '--loglevel=error'];
    await promisify(execFile)('npm', args, { cwd: folder, signal, timeout: timeoutMs });
    const [file = ''] = await readdir(folder);
    const content = await readFile(join(folder, file));
    await saveInCache(path, content);
    return content;
  } catch (cause) {
    signal.throwIfAborted();
    const { stderr, message } = cause as Error & { readonly stderr?: string };
    const hint =
      'it needs npm and its registry; or run quorate program FILE.tar.gz on another machine, then quorate deploy --program FILE.tar.gz';
    throw new WizardError('engine-missing', `can't download ${name} ${version}: ${stderr?.split('\n')[0] || message}`, {
      cause,
      hint,
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
