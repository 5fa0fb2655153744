import { chmodSync, chownSync, existsSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { templateFile } from '#templates';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { portalLink } from '../../../../wizard/operations/portal/contact.ts';
import { scheduleRenewal } from '../../../../wizard/operations/timer/renewal.ts';
import { checkRootJobDir, checkRootJobInput } from '../../../../wizard/operations/timer/root-job.ts';
import { confirmJoinedKit, joinCluster } from '../../../../wizard/portal/client/join.ts';
import { runReloadCommand, saveReloadCommand } from '../../../../wizard/portal/client/reload.ts';
import { finishKeyReplacement } from '../../../../wizard/portal/client/replace-key.ts';
import { servePortal } from '../../../../wizard/portal/server/server.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePort } from '../../../support/ports.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { execute } from '../../../support/programs.ts';
import { runHere } from '../../../support/quorate.ts';
import { asRoot } from '../../../support/required-tools.ts';
import { shell } from '../../../support/shell.ts';
import { createWorld } from '../../access/admission/world.ts';
import { readPlan, signal } from '../../decisions/fixtures.ts';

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
  const [obstacle] = await scheduleRenewal(readPlan(cluster.dir), {
    dir: cluster.dir,
    dirState: onDisk(cluster.dir),
    signal,
  });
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

  for (const name of ['ann.env', 'ann.key']) writeFileSync(at(name), '', { mode: 0o600 });
  writeFileSync(at('portal.url'), `${invitation.target.url}\n`);
  await t.throwsAsync(confirmJoinedKit({ ...invitation, ...device }), refusal);
  writeFileSync(at('renew.sh'), templateFile('kit/renew.sh'));
  t.regex((await shell(`sh ${at('renew.sh')}`)).stderr, /on-renew\.sh belongs to another account/);

  // Root has a stricter check of the reload command, so this runs as a third user.
  const reload = `const { runReloadCommand } = await import(process.argv[1]);
    process.setuid(${nobody - 1});
    await runReloadCommand(process.argv[2]);`;
  const module = new URL('../../../../wizard/portal/client/reload.ts', import.meta.url).href;
  await t.throwsAsync(execute(process.execPath, ['--input-type=module', '-e', reload, module, folder]), refusal);
});

test("a job's kit gets no script that another user has put in its folder", async (t) => {
  const { portal, sign } = await createWorld(t);
  t.teardown(await servePortal(portal));
  const folder = temporaryFolder(t);
  chmodSync(folder, 0o1777);
  writeFileSync(join(folder, 'on-renew.sh'), '');
  chownSync(join(folder, 'on-renew.sh'), nobody, 0);
  process.env.JOB_TOKEN = await sign();
  const link = portalLink(portal.files.contact, '/');
  const { stderr } = await runHere(['join', link, '--token-env', 'JOB_TOKEN', '--out', folder]);
  t.regex(stderr, /on-renew\.sh belongs to another account/);
});
