import { appendFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../../../support/folders.js';
import { runHere } from '../../../support/quorate.js';

test('without SSH, commands say what they leave out', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const run = async (...words: string[]): Promise<string> => (await runHere(['--dir', dir, ...words])).stderr;
  await run('init', '127.0.0.91', '--files-only', '--engine', 'etcd');
  const dropIns = join(dir, 'members/m1/etc/systemd/system/etcd.service.d');
  await mkdir(dropIns);
  await writeFile(join(dropIns, 'own.conf'), '[Service]\nNice=-5\n');
  const written = await run('deploy', '--script', join(dir, 'members'));
  t.regex(written, /etcd\.service\.d\/own\.conf is not installed; .*cluster\.systemd/);
  t.regex(written, /when all run: quorate bootstrap/);

  await appendFile(join(dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
  t.regex(await run('snapshot', 'list'), /^not all hosts could be asked; quorate status/);
});
