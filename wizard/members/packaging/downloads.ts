// Fetches official archives of Node.js and etcd, and packages of the npm registry, and keeps them for later runs
// without a network.

import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ensureFolder, pathExists, publicMode, replaceFile } from '#pki';
import { cacheFolder } from '../../util/cache-folder.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { withTemporaryFolder } from '../../util/resources.ts';

export interface DownloadOptions {
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
  /** How long the server may take for its first response. */
  readonly firstResponseMs?: number;
}

/**
 * A file could not be fetched. One that fails its verification is another error. The detail `hintAtPrompt` is the hint
 * for the wizard, whose user answers questions instead of giving options.
 */
export class UnavailableError extends WizardError {}

const timeoutMs = 600_000;
const nodeSums = 'SHASUMS256.txt';

export const etcdSums = 'SHA256SUMS';

/** Whether the value of `--node` or `--etcd` is a version rather than a path. */
export const isVersion = (text: string): boolean => /^v?\d+\.\d+\.\d+$/.test(text);

async function saveInCache(path: string, content: Uint8Array): Promise<void> {
  await ensureFolder(dirname(path));
  await replaceFile(path, content, publicMode);
}

/** The checksum of a file in the output of sha256sum; undefined if it is not listed. */
export function findChecksum(sums: string, name: string): string | undefined {
  const line = sums.split(/\r?\n/).find((each) => each.endsWith(` ${name}`) || each.endsWith(`*${name}`));
  return line?.slice(0, 64);
}

/** An archive in the folder `vVERSION` of a server, beside a list of checksums. */
interface PublishedArchive {
  readonly program: 'node' | 'etcd';
  readonly server: string;
  readonly version: string;
  readonly name: string;
  readonly sumsFile: string;
  /** How to get the archive by hand. */
  readonly byHand: string;
  /** The environment variables that can make the download work. */
  readonly variables: string;
}

/** The codes for a CA that Node.js does not trust. It may ignore the system's trust store. */
const unknownIssuer = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/;

/** The URL of a mirror may contain a password. */
const withoutCredentials = (url: string): string => url.replace(/\/\/[^/]*@/, '//');

/**
 * @returns its path in the cache
 * @throws {@link WizardError} `engine-missing`
 */
async function downloadVerified(archive: PublishedArchive, options: DownloadOptions): Promise<string> {
  const { signal, progress, firstResponseMs } = options;
  const { program, server, version, name, sumsFile, byHand, variables } = archive;
  const path = join(cacheFolder(), `${program}-v${version}`, name);
  if (await pathExists(path)) return path;
  const base = `${server.replace(/\/$/, '')}/v${version}`;
  const { downloadBytes, NotFoundError } = await import('./http.ts');
  const download = (file: string, responseMs?: number): Promise<Buffer> => {
    const url = `${base}/${file}`;
    progress(`downloading ${withoutCredentials(url)}`);
    return downloadBytes(url, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]), responseMs).catch(
      (cause: NodeJS.ErrnoException) => {
        signal.throwIfAborted();
        const what = `can't download ${withoutCredentials(url)}: ${cause.message || cause.code}`;
        const advice = [
          cause instanceof NotFoundError && `check that version ${version} exists`,
          unknownIssuer.test(cause.code ?? '') && "set NODE_EXTRA_CA_CERTS to a file with the server's or proxy's CA",
        ];
        const hintWith = (use: string): string =>
          [...advice, `${byHand}, and ${use}; or set ${variables}`].filter(Boolean).join('; ');
        throw new UnavailableError('engine-missing', what, {
          cause,
          hint: hintWith(`name it with --${program} FILE`),
          hintAtPrompt: hintWith('choose to use that file'),
        });
      },
    );
  };
  const sums = await download(sumsFile, firstResponseMs);
  const content = await download(name);
  if (hash('sha256', content) !== findChecksum(sums.toString(), name))
    throw new WizardError(
      'engine-missing',
      `${withoutCredentials(base)}/${name} does not have the checksum in ${sumsFile}`,
      {
        hint: 'try again; if it fails again, do not trust that server',
      },
    );
  await saveInCache(join(dirname(path), sumsFile), sums);
  await saveInCache(path, content);
  return path;
}

/**
 * @param cpu - `x64` or `arm64`
 * @returns the archive's path
 * @throws {@link WizardError} `engine-missing`
 */
export const downloadNode = (version: string, cpu: string, options: DownloadOptions): Promise<string> =>
  downloadVerified(
    {
      program: 'node',
      server: process.env.NODEJS_ORG_MIRROR || 'https://nodejs.org/dist',
      version,
      name: `node-v${version}-linux-${cpu}.tar.gz`,
      sumsFile: nodeSums,
      byHand: 'download the .tar.gz for linux from https://nodejs.org',
      variables: 'NODEJS_ORG_MIRROR',
    },
    options,
  );

/**
 * @param cpu - as Go names it: `amd64`
 * @returns the archive's path
 * @throws {@link WizardError} `engine-missing`
 */
export function downloadEtcd(version: string, cpu: string, options: DownloadOptions): Promise<string> {
  const releases = 'https://github.com/etcd-io/etcd/releases';
  const name = `etcd-v${version}-linux-${cpu}.tar.gz`;
  const server = process.env.QUORATE_ETCD_MIRROR || `${releases}/download`;
  const byHand = `download ${name} from ${releases}`;
  const variables = 'HTTPS_PROXY or QUORATE_ETCD_MIRROR';
  return downloadVerified({ program: 'etcd', server, version, name, sumsFile: etcdSums, byHand, variables }, options);
}

/**
 * Reads an archive, and verifies it if the list of checksums `sumsFile` lies beside it.
 * @throws {@link WizardError} `engine-missing`
 */
export async function readVerified(path: string, sumsFile = nodeSums): Promise<Buffer> {
  const content = await readFile(path).catch((cause: Error) => {
    const hint = /^(v?\d+(\.\d+)?|latest|lts)$/.test(path) ? 'a version needs all three numbers' : 'name a file';
    throw new WizardError('engine-missing', `can't read ${path}: ${cause.message}`, { path, cause, hint });
  });
  const sum = findChecksum(await readFile(join(dirname(path), sumsFile), 'utf8').catch(() => ''), basename(path));
  if (sum === undefined || sum === hash('sha256', content)) return content;
  const hint = 'delete it, and download it again';
  throw new WizardError('engine-missing', `${path}: its checksum is not the one in ${sumsFile}`, { path, hint });
}

/**
 * Fetches a package with npm, which knows the user's registry, proxy and credentials, and verifies it.
 * @throws {@link WizardError} `engine-missing`
 */
export async function downloadPackage(
  name: string,
  version: string,
  { signal, progress }: DownloadOptions,
): Promise<Buffer> {
  const path = join(cacheFolder(), 'packages', `${name.replace('/', '+')}-${version}.tgz`);
  if (await pathExists(path)) return readFile(path);
  progress(`downloading ${name} ${version}`);
  return withTemporaryFolder(async (folder) => {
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
      const hint = `it needs npm and its registry; or run quorate program FILE.tar.gz on another machine, then ${command('deploy --program FILE.tar.gz')}`;
      throw new UnavailableError(
        'engine-missing',
        `can't download ${name} ${version}: ${stderr?.split('\n')[0] || message}`,
        {
          cause,
          hint,
        },
      );
    }
  });
}
