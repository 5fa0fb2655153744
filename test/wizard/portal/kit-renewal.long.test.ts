// Automatic renewal has to continue after an ordinary mistake.

import { chmodSync, chownSync, existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../../support/folders.ts';
import { runHere, start } from '../../support/quorate.ts';
import { asRoot, requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { until } from '../../support/wait.ts';
import { portalHere } from './here.ts';
import { fileOf, inviteAndJoin, writes } from './kits.ts';

const tools = ['etcdctl', 'curl', 'openssl'];
const nobody = 65_534;

const clients = {
  'renew.sh': (folder: string) => shell(`sh ${folder}/renew.sh --reload 'test -e ready'`),
  'user renew': (folder: string) => runHere(['user', 'renew', folder, '--reload', 'test -e ready']),
};

for (const [client, renew] of Object.entries(clients))
  asRoot(...tools).serial(`the owner of a kit can renew it after root has run ${client}`, async (t) => {
    const kit = { name: 'ann', folder: temporaryFolder(t) };
    const at = (file: string): string => join(kit.folder, file);
    const { folder: source } = await inviteAndJoin(t, await portalHere(t), 'ann');
    await shell(`cp -a ${source}/. ${kit.folder} && chown -R ${nobody}:${nobody} ${kit.folder}`);
    // The renewal has to create one file, and to replace one that a group may read.
    rmSync(at('portal.pub'));
    writeFileSync(at('ann.env'), fileOf(kit, 'ann.env').replace('127.0.0.1', '192.0.2.1'));
    chownSync(at('ann.env'), nobody, 1);
    chmodSync(at('ann.env'), 0o640);
    writeFileSync(at('unrelated'), '');

    t.regex((await renew(kit.folder)).stderr, /reload command/);
    t.deepEqual(
      readdirSync(kit.folder).filter((file) => statSync(at(file)).uid !== nobody),
      ['unrelated'],
    );
    t.like(statSync(at('ann.env')), { gid: 1, mode: 0o100640 });

    writeFileSync(at('ready'), '');
    const job = await shell(`setpriv --reuid ${nobody} --regid ${nobody} --clear-groups sh ${at('renew.sh')} --if-due`);
    t.false(job.failed, job.stderr);
    t.regex(job.stdout, /^renewed ann\.crt/);
    t.true(await writes(kit));
  });

requires(...tools).serial('user renew --watch retries a failed reload command, and keeps running', async (t) => {
  const kit = await inviteAndJoin(t, await portalHere(t), 'ann');
  const has = (file: string): boolean => existsSync(join(kit.folder, file));
  const watch = (reload: string) => {
    const running = start(['user', 'renew', kit.folder, '--watch', '--reload', reload]);
    t.teardown(() => running.kill('SIGKILL'));
    return running;
  };
  t.not((await runHere(['user', 'renew', kit.folder, '--reload', 'false'])).code, 0);
  const certificate = fileOf(kit, 'ann.crt');

  const failing = watch('touch tried; sleep 1; false');
  await until('the reload command has run', () => has('tried'));
  failing.kill('SIGINT');
  t.regex((await failing.ended).stderr, /reload command .* failed; trying again in an hour\nhint: correct it/);

  watch('touch reloaded');
  await until('the reload has succeeded', () => has('reloaded') && !has('.reload-due'));
  t.is(fileOf(kit, 'ann.crt'), certificate, 'the certificate is not due');
});
