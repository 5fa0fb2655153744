import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import inc from 'semver/functions/inc.js';
import { defaultEtcdVersion, latestEtcdReleases } from '../wizard/members/engine/etcd-versions.ts';
import { defaultNodeVersion } from '../wizard/members/packaging/node-versions.ts';
import { temporaryFolder } from './support/folders.ts';

const script = fileURLToPath(new URL('../scripts/latest-releases.ts', import.meta.url));
const etcd = Object.values(latestEtcdReleases);
const node = [defaultNodeVersion];
const nextEtcd = inc(defaultEtcdVersion, 'patch');

function createRepository(folder: string, versions: readonly (string | null)[]): void {
  execFileSync('git', ['init', '--quiet', '--bare', folder]);
  const git = (...args: string[]): string => execFileSync('git', ['-C', folder, ...args], { input: '' }).toString();
  const object = git('hash-object', '-w', '--stdin').trim();
  for (const version of versions) git('update-ref', `refs/tags/v${version}`, object);
}

for (const [title, ofEtcd, ofNode, expected] of [
  ['passes beside later release lines and candidates', [...etcd, '3.99.0', `${nextEtcd}-rc.0`], [...node, '99.0.0']],
  ['fails for a later patch of etcd', [...etcd, nextEtcd], node, /^etcd \S+ is older than/],
  ['fails for a later minor of Node.js', etcd, [...node, inc(defaultNodeVersion, 'minor')], /^Node\.js \S+ is older/],
  ['fails for a version that is not listed', etcd, [], /^Node\.js \S+ has not been released/],
] as const)
  test(`the check of default versions ${title}`, (t) => {
    const folder = temporaryFolder(t);
    createRepository(join(folder, 'etcd-io/etcd'), ofEtcd);
    createRepository(join(folder, 'nodejs/node'), ofNode);
    const env = {
      ...process.env,
      GIT_ALLOW_PROTOCOL: 'file',
      GIT_CONFIG_COUNT: '1',
      GIT_CONFIG_KEY_0: `url.${folder}/.insteadOf`,
      GIT_CONFIG_VALUE_0: 'https://github.com/',
    };
    const { status, stderr } = spawnSync(process.execPath, [script], { env, encoding: 'utf8' });
    t.regex(stderr, expected ?? /^$/);
    t.is(status, expected === undefined ? 0 : 1);
  });
