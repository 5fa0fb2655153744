import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { ownArchitecture } from '../../../../wizard/members/packaging/platform.ts';
import { acceptEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { execute } from '../../../support/programs.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

test('without SSH, commands say what they leave out', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const run = async (...words: string[]): Promise<string> => (await runHere(['--dir', dir, ...words])).stderr;
  await run('init', '127.0.0.91', '--files-only', '--engine', 'etcd', '--set', 'upkeep.onHosts=false');
  const dropIns = join(dir, 'members/m1/etc/systemd/system/etcd.service.d');
  await mkdir(dropIns);
  await writeFile(join(dropIns, 'own.conf'), '[Service]\nNice=-5\n');
  const written = await run('deploy', '--script', join(dir, 'members'));
  t.regex(written, /etcd\.service\.d\/own\.conf is not installed; .*cluster\.systemd/);
  t.notRegex(written, /bootstrap/);

  await run('apply', '--set', 'upkeep.onHosts=true', '--yes');
  t.regex(await run('snapshot', 'list'), /^not all hosts could be asked; quorate status/);
});

requires('etcd', 'ldd').test(
  'writing installers names their architecture, which --arch has to agree with',
  async (t) => {
    const dir = join(temporaryFolder(t), 'quorate');
    const run = async (...words: string[]): Promise<string> => (await runHere(['--dir', dir, ...words])).stderr;
    await run('init', '127.0.0.91', '--files-only', '--engine', 'etcd', '--set', 'upkeep.onHosts=false');
    t.regex(await run('deploy', '--script', join(dir, 'members'), '--arch', 'arm64'), /--arch has no effect/);
    await run('apply', '--yes', ...acceptEtcd());
    const write = (...options: string[]): Promise<string> =>
      run('deploy', '--script', join(dir, 'members'), ...options);
    const etcd = (await execute('sh', ['-c', 'command -v etcd'])).stdout.trim();
    t.regex(await write('--etcd', etcd), new RegExp(`are for Linux on ${ownArchitecture()}`));
    t.regex(await write('--etcd', etcd, '--arch', process.arch === 'x64' ? 'arm64' : 'x64'), /is for \w+, not for/);
    t.regex(await write('--arch', 'mips'), /unknown processor/);
    t.regex(await run('deploy', '--arch', 'arm64'), /--arch needs --script/);
  },
);
