// Tests a release by starting a member from its files, before any host or installer gets it.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:fs';
import { access, mkdir, writeFile } from 'node:fs/promises';
import { machine, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { EtcdClient } from '#cluster';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { withTemporaryFolder } from '../../util/resources.ts';
import { mainPath, type Platform, releaseFiles } from './contents.ts';
import { readEntryContent, type TarEntry } from './tar.ts';

const timeoutMs = 60_000;
const anyPort = 'http://127.0.0.1:0';

/** Whether this machine can load the native code of a release, which is for Linux with glibc. */
function canLoad({ architecture }: Platform): boolean {
  if (process.platform !== 'linux' || machine() !== architecture) return false;
  const { header } = Object.assign(process.report, { excludeNetwork: true }).getReport() as { header: object };
  return 'glibcVersionRuntime' in header;
}

const isCode = ({ path }: TarEntry): boolean => /^(package\.json$|dist\/bundle\/|node_modules\/)/.test(path);

async function unpack(files: readonly TarEntry[], home: string): Promise<void> {
  await mapConcurrent(files.filter(isCode), async (entry) => {
    const path = join(home, entry.path);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, (await readEntryContent(entry)) ?? '', { mode: entry.mode });
  });
}

/** A write needs the log and the store, and a password needs bcrypt. */
async function useMember(endpoint: string): Promise<void> {
  await using client = EtcdClient.connect({ endpoints: [endpoint] });
  await client.put('trial', '1', { timeoutMs });
  await client.auth.userAdd('trial', 'trial', { timeoutMs });
}

/**
 * The running Node.js stands in for that of the release, which may be a copy from a host, and must not run beside the
 * CA's key. Hosts test their Node.js themselves.
 * @returns Why the member has failed, or undefined if it works.
 */
async function runMember(home: string): Promise<string | undefined> {
  const urls = ['listen-client', 'advertise-client', 'listen-peer'].map((name) => `--${name}-urls=${anyPort}`);
  // Without NODE_PATH and HOME, no package of this installation can stand in for a missing one.
  const member = spawn(process.execPath, [join(home, mainPath), 'serve', '--data-dir=data', ...urls], {
    cwd: home,
    env: { LD_LIBRARY_PATH: process.env.LD_LIBRARY_PATH },
    stdio: ['ignore', 'ignore', 'pipe'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  const exited = once(member, 'exit');
  const output: string[] = [];
  try {
    for await (const line of createInterface(member.stderr)) {
      const [, endpoint] = /"serving client traffic.*"address":"(.+?)"/.exec(line) ?? [];
      if (endpoint !== undefined) return await useMember(endpoint).then(() => undefined, String);
      output.push(line.replaceAll(`${home}/`, ''));
    }
    return output.find((line) => /^\w*error\b/i.test(line)) ?? output.at(-1) ?? 'it did not start serving';
  } finally {
    member.kill('SIGKILL');
    await exited;
  }
}

async function testRelease(platform: Platform): Promise<void> {
  if (!canLoad(platform)) return;
  return withTemporaryFolder(
    async (home) => {
      await unpack(releaseFiles(platform), home);
      // A file system with noexec can't load native code.
      const mayRun = await access(join(home, mainPath), constants.X_OK).then(
        () => true,
        () => false,
      );
      const failure = mayRun ? await runMember(home) : undefined;
      if (failure === undefined) return;
      throw new WizardError('engine-missing', `a member does not run from this installation's release:\n${failure}`, {
        hint: 'install Quorate again, with its optional dependencies',
      });
    },
    join(tmpdir(), 'quorate-release-'),
  );
}

const passed = new WeakSet<Platform>();

/**
 * Does nothing where this machine can't run the release, as for another processor.
 * @throws {@link WizardError} `engine-missing`
 */
export async function requireWorkingRelease(platform: Platform): Promise<void> {
  if (!passed.has(platform)) await testRelease(platform);
  passed.add(platform);
}
