import { chmodSync, chownSync, existsSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { templateFile } from '#templates';
import { checkRootJobDir, checkRootJobInput } from '../../../../wizard/operations/timer/root-job.js';
import { runReloadCommand, saveReloadCommand } from '../../../../wizard/portal/client/reload.js';
import { temporaryFolder } from '../../../support/folders.js';
import { prepared } from '../../../support/prepared-cluster.js';
import { asRoot } from '../../../support/required-tools.js';
import { shell } from '../../../support/shell.js';

const { test } = asRoot();
const nobody = 65_534;

test('root schedules no renewal of a kit that another user can change', async (t) => {
  const parent = temporaryFolder(t);
  const [kit, link] = [join(parent, 'kit'), join(temporaryFolder(t), 'link')];
  mkdirSync(kit, { mode: 0o755 });
  symlinkSync(kit, link);
  // Without an address, the script stops right after the check.
  for (const name of ['ann.env', 'ann.key', 'portal.url', 'on-renew.sh'])
    writeFileSync(join(kit, name), '', { mode: 0o600 });
  writeFileSync(join(kit, 'renew.sh'), templateFile('kit/renew.sh'), { mode: 0o600 });
  const schedule = async (option: string) => (await shell(`sh ${link}/renew.sh ${option}`)).stderr;
  for (const path of [parent, kit, join(kit, 'renew.sh'), join(kit, 'on-renew.sh')]) {
    chownSync(path, nobody, 0);
    t.regex(
      await schedule('--daily'),
      path === kit ? /sudo -Hu nobody sh renew\.sh --daily/ : /another user can change/,
    );
    chownSync(path, 0, 0);
    chmodSync(path, 0o775);
    t.true((await schedule('--cron')).includes(`another user can change ${path};`));
    chmodSync(path, 0o755);
  }
  chownSync(join(kit, 'ann.key'), nobody, 0);
  chmodSync(parent, 0o1777);
  t.regex(await schedule('--daily'), /address is invalid/);
});

test('root schedules no upkeep with a plan or passphrase file that another user can replace', async (t) => {
  const { cluster, run } = await prepared(t, {});
  t.is(await checkRootJobDir(cluster.dir), undefined);
  t.is(await checkRootJobInput(cluster.at('passphrase')), undefined);
  chownSync(cluster.at('..'), nobody, 0);
  t.regex((await run('upkeep --install')).stderr, /^error: upkeep would run as root, but another user can change/);
  chownSync(cluster.dir, nobody, 0);
  t.is(await checkRootJobDir(cluster.dir), undefined, 'the job runs as the owner');
  t.truthy(await checkRootJobInput(cluster.at('passphrase')));
});

test('root runs no reload command that another user can change', async (t) => {
  const kit = temporaryFolder(t);
  writeFileSync(join(kit, 'on-renew.sh'), '');
  chmodSync(join(kit, 'on-renew.sh'), 0o666);
  await saveReloadCommand(kit, 'touch reloaded');
  t.is(statSync(join(kit, 'on-renew.sh')).mode & 0o777, 0o600);
  for (const path of [kit, join(kit, 'on-renew.sh')]) {
    chownSync(path, nobody, 0);
    await t.throwsAsync(runReloadCommand(kit), { message: /another user can change/ });
    chownSync(path, 0, 0);
  }
  t.false(existsSync(join(kit, 'reloaded')));
  await runReloadCommand(kit);
  t.true(existsSync(join(kit, 'reloaded')));
});
