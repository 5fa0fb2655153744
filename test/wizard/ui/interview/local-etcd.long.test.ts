import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readlinkSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { readMemberPid } from '../../../../wizard/dir/pid-files.ts';
import { isAllowed } from '../../../support/etcdctl.ts';
import { acceptEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { checkAndStopAtEnd } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { quorate } from '../../../support/quorate.ts';
import { etcdPath, requires } from '../../../support/required-tools.ts';

requires('etcd', 'etcdctl').test('local members run the etcd of --etcd, and restart for another one', async (t) => {
  const folder = realpathSync(temporaryFolder(t));
  const dir = join(folder, 'quorate');
  const binary = join(folder, 'release/etcd');
  const archive = join(folder, 'etcd.tar.gz');
  mkdirSync(join(folder, 'release'));
  cpSync(etcdPath, binary, { dereference: true });
  execFileSync('tar', ['-c', '-I', 'gzip -1', '-f', archive, '-C', folder, 'release']);
  checkAndStopAtEnd(t, dir);
  const run = (...words: readonly string[]) =>
    quorate([...words, '--yes', '--dir', dir], '', { XDG_DATA_HOME: join(folder, 'data') });
  const runningProgram = async (): Promise<string> => readlinkSync(`/proc/${await readMemberPid(dir, 'm1')}/exe`);
  const init = ['init', '--members', '1', '--port', String(await freePort()), ...acceptEtcd()];

  t.like(await run(...init, '--etcd', archive), { code: 0 });
  t.regex(await runningProgram(), /\/data\/quorate\/etcd-\w+\/etcd$/);
  t.true(await isAllowed({ kit: { folder: join(dir, 'users/app'), name: 'app' } }, 'put', '/app/a', '1'));
  t.regex((await run(...init, '--etcd', binary)).stderr, /contradicts cluster\.etcdPath/);

  t.like(await run('apply', '--live', '--set', `etcdPath=${binary}`), { code: 0 });
  t.is(await runningProgram(), binary);
  t.like(await run(...init, '--etcd', binary), { code: 0 });

  t.regex((await run('apply', '--live', '--set', 'etcdPath=/missing/etcd')).stderr, /no etcd at \/missing\/etcd/);
  t.is(await runningProgram(), binary);
});
