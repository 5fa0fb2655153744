// Servers for journeys that are not about the installation. Packing and uploading a release takes a quarter of a first
// deployment, and a host that has it is spared both.

import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, readdir, rename, rm } from 'node:fs/promises';
import { machine } from 'node:os';
import { join, resolve } from 'node:path';
import type { ExecutionContext } from 'ava';
import { ownCode } from '../../wizard/members/packaging/contents.ts';
import { etcdRelease } from '../../wizard/members/packaging/etcd.ts';
import { includedRelease } from '../../wizard/members/packaging/included.ts';
import { Downloads } from '../../wizard/util/cached.ts';
import { versionOfEtcd } from '../support/flawed-etcd.ts';
import { etcdPath } from '../support/required-tools.ts';
import { bootServers, type Servers } from './boot.ts';

/** Has a folder for the current build, with what a deployment puts into /opt. */
const cache = resolve('dist/installed');

async function unpackReleases(root: string): Promise<void> {
  const ignore = (): void => {};
  const request = {
    architecture: machine(),
    signal: AbortSignal.timeout(120_000),
    downloads: new Downloads(),
    say: ignore,
    warn: ignore,
    progress: ignore,
  };
  const releases = [
    await includedRelease({ ...request, service: 'quorate', node: process.execPath }),
    await etcdRelease(etcdPath, { ...request, service: 'etcd' }),
  ];
  for (const { archive } of releases) execFileSync('tar', ['-xzpo', '-C', root], { input: (await archive?.())?.bytes });
}

/** The releases enter the cache by a rename, so concurrent test files never see half of them. */
async function installOnce(): Promise<string> {
  const folder = join(cache, `${ownCode().codeId}-${versionOfEtcd()}`);
  if (existsSync(folder)) return folder;
  await mkdir(cache, { recursive: true });
  for (const name of await readdir(cache))
    if (!name.startsWith(`${ownCode().codeId}-`)) await rm(join(cache, name), { recursive: true, force: true });
  await using scratch = await mkdtempDisposable(`${folder}-`);
  await unpackReleases(scratch.path);
  await rename(join(scratch.path, 'opt'), folder).catch((error: unknown) => {
    if (!existsSync(folder)) throw error;
  });
  return folder;
}

/** Like `bootServers`. The servers have the releases of both engines in /opt, but no member. */
export const bootInstalledServers = async <Count extends number>(
  t: Pick<ExecutionContext, 'teardown'>,
  count: Count,
): Promise<Servers<Count>> => bootServers(t, count, '/', await installOnce());
