import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { releaseInstallPath } from '../../../../wizard/members/packaging/archive.ts';
import { version } from '../../../../wizard/version.ts';
import { etcdctlWith } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePort } from '../../../support/ports.ts';
import { executeOnline } from '../../../support/programs.ts';
import { main } from '../../../support/quorate.ts';
import { requires, unavailable } from '../../../support/required-tools.ts';
import { until } from '../../../support/wait.ts';

// Downloads npm packages. Needs Debian's libstdc++6-arm64-cross and libatomic1-arm64-cross.

const node = process.env.QUORATE_TEST_ARM64_NODE ?? '';
const onArm64 =
  node === ''
    ? unavailable('QUORATE_TEST_ARM64_NODE names no archive of Node.js', true)
    : requires('qemu-aarch64-static', 'etcdctl');

onArm64.test('a release for arm64 that is built here serves a put', async (t) => {
  const folder = temporaryFolder(t);
  const archive = join(folder, 'quorate.tar.gz');
  await executeOnline(
    [process.execPath, main, 'program', archive, '--arch', 'arm64', '--node', resolve(node)],
    folder,
    {
      XDG_CACHE_HOME: folder,
    },
  );
  execFileSync('tar', ['-xzf', archive, '-C', folder]);

  const home = join(folder, releaseInstallPath(version()));
  const [client, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
  const flags = [
    `--data-dir=${folder}/data`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
  ];
  const command = ['-L', '/usr/aarch64-linux-gnu', join(home, 'bin/node'), join(home, 'bin/quorate'), 'serve'];
  const member = spawn('qemu-aarch64-static', [...command, ...flags], { stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(member, 'exit');
  t.teardown(() => member.kill('SIGKILL') && exited);
  const etcdctl = etcdctlWith([`--endpoints=${client}`]);
  await until('the member accepts a put', async () => (await etcdctl('put', 'hello', 'arm64')).startsWith('OK\n'));
  t.is(await etcdctl('get', 'hello'), 'hello\narm64\n');
});
