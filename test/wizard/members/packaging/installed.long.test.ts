import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { version } from '../../../../wizard/version.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePorts } from '../../../support/ports.ts';
import { execute as run } from '../../../support/programs.ts';
import { quorate } from '../../../support/quorate.ts';
import { asRoot } from '../../../support/required-tools.ts';
import { until } from '../../../support/wait.ts';

// What `quorate program` writes, in the hands of the programs that install it.

const maxImageBytes = 150_000_000;

async function written(t: ExecutionContext, name: string): Promise<string> {
  const path = join(temporaryFolder(t), name);
  const { code, stdout, stderr } = await quorate(['program', path]);
  t.is(code, 0, stderr);
  t.is(stdout, `${path}\n`);
  return path;
}

asRoot('dpkg').test('dpkg installs the package, checks its files, and leaves nothing when it removes it', async (t) => {
  const root = temporaryFolder(t);
  const dpkg = (...args: string[]) => run('dpkg', [`--root=${root}`, '--force-depends', ...args]);
  for (const folder of ['updates', 'info']) mkdirSync(join(root, 'var/lib/dpkg', folder), { recursive: true });
  writeFileSync(join(root, 'var/lib/dpkg/status'), '');
  await dpkg('--install', await written(t, 'quorate.deb'));
  t.is((await dpkg('--verify', 'quorate')).stdout, '');
  for (const path of ['share/man/man1/quorate.1.gz', 'share/bash-completion/completions/quorate'])
    t.true(readFileSync(join(root, 'usr', path)).length > 0, path);
  const home = join(root, 'usr/lib/quorate');
  const { stdout } = await run(join(home, 'bin/node'), [join(home, 'bin/quorate'), 'serve', '--version'], {
    env: {},
  });
  t.regex(stdout, new RegExp(`^Quorate Version: ${version()}$`, 'm'));
  await dpkg('--purge', 'quorate');
  t.deepEqual(readdirSync(root), ['var']);
});

/** As the kubelet does, but in folders of the test instead of the host's. */
function manifestIn(host: string, manifest: string): string {
  return readFileSync(manifest, 'utf8').replace(/(hostPath:\s+path: )/g, `$1${host}`);
}

asRoot('podman', 'runc').test(
  'podman runs the manifest of a static pod with the image, also on data of another user',
  async (t) => {
    const folder = temporaryFolder(t);
    const settings = join(folder, 'containers.conf');
    // More than some machines allow is podman's default.
    writeFileSync(settings, '[containers]\ndefault_ulimits = ["nofile=5000:5000", "nproc=5000:5000"]\n');
    const storage = ['--storage-driver=vfs', '--root', join(folder, 'storage'), '--runroot', join(folder, 'run')];
    const podman = (...args: string[]) =>
      run('podman', [...storage, '--cgroup-manager=cgroupfs', '--runtime=runc', ...args], {
        env: { ...process.env, CONTAINERS_CONF: settings },
      });
    const { stdout } = await podman('load', '--input', await written(t, 'quorate.image.tar'));
    const image = `localhost/quorate:${version()}`;
    t.true(stdout.includes(image), stdout);
    const [described] = JSON.parse((await podman('image', 'inspect', image)).stdout);
    t.true(described.Size < maxImageBytes, `${described.Size} bytes`);
    t.notRegex(described.Config.User, /^(0|root)?(:|$)/);

    const host = Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .find(({ internal, family }) => !internal && family === 'IPv4')?.address;
    const [clientPort, peerPort] = await freePorts(3);
    const plan = {
      version: 1,
      cluster: { name: 'pods', run: 'static-pod' },
      members: [{ name: 'm1', host, clientPort, peerPort }],
    };
    const dir = join(folder, 'cluster');
    const made = await quorate(['init', '--answers', '-', '--yes', '--dir', dir], JSON.stringify(plan));
    t.is(made.code, 0, made.stderr);
    const tree = join(dir, 'members/m1');
    const manifest = join(folder, 'm1.yaml');
    writeFileSync(manifest, manifestIn(tree, join(tree, 'etc/kubernetes/manifests/m1.yaml')));
    await run('install', ['-d', '-m', '700', '-o', '4321', join(tree, 'var/lib/quorate')]);
    t.teardown(() => podman('kube', 'down', manifest));
    await podman('kube', 'play', manifest);
    await until('the member is healthy', async () => (await quorate(['status', '--dir', dir])).code === 0);
    t.pass();
  },
);
