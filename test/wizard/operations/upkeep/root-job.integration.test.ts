import { chmodSync, chownSync, existsSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { templateFile } from '#templates';
import { scheduleRenewal } from '../../../../wizard/operations/timer/renewal.js';
import { checkRootJobDir, checkRootJobInput } from '../../../../wizard/operations/timer/root-job.js';
import { joinCluster } from '../../../../wizard/portal/client/join.js';
import { runReloadCommand, saveReloadCommand } from '../../../../wizard/portal/client/reload.js';
import { finishKeyReplacement } from '../../../../wizard/portal/client/replace-key.js';
import { temporaryFolder } from '../../../support/folders.js';
import { freePort } from '../../../support/ports.js';
import { prepared } from '../../../support/prepared-cluster.js';
import { asRoot } from '../../../support/required-tools.js';
import { shell } from '../../../support/shell.js';
import { readPlan, signal } from '../../decisions/fixtures.js';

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
  const [obstacle] = await scheduleRenewal(readPlan(cluster.dir), { dir: cluster.dir, signal });
  t.regex(obstacle?.what ?? '', /another user can change/);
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

test('a kit in a shared folder gets no script or key that another user has put there', async (t) => {
  const folder = temporaryFolder(t);
  chmodSync(folder, 0o1777);
  const at = (name: string): string => join(folder, name);
  for (const name of ['on-renew.sh', 'ann.crt.next']) {
    writeFileSync(at(name), '');
    chownSync(at(name), nobody, 0);
  }
  const refusal = { message: /belongs to another account/ };
  const invitation = { target: { url: `https://127.0.0.1:${await freePort()}`, pin: undefined }, id: 'id', proof: {} };
  const device = { name: 'ann', device: 'laptop', folder, signal: AbortSignal.timeout(30_000), waiting: () => {} };
  await t.throwsAsync(joinCluster({ ...invitation, ...device }), refusal);
  const files = { ca: at('ca.crt'), certificate: at('ann.crt'), key: at('ann.key'), shellFile: 'ann.env' };
  await t.throwsAsync(finishKeyReplacement({ name: 'ann', folder, endpoints: [], ...files }), refusal);
});
