import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { runHere } from '../../support/quorate.ts';
import { asRoot } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { writes } from './kits.ts';
import { runningPortal } from './portal.ts';

const newKey = (path: string): string => `openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ${path}`;
const workFolder = (path: string): string =>
  `mkdir -m 700 ${path}; ${newKey(`${path}/key`)}; openssl pkey -in ${path}/key -pubout -out ${path}/public`;

/** A new folder like /tmp, in which these commands have run. */
function sharedFolder(home: string, commands: string): string {
  const folder = join(home, `shared${readdirSync(home).length}`);
  mkdirSync(folder);
  chmodSync(folder, 0o1777);
  execFileSync('sh', ['-ec', commands], { cwd: folder });
  return folder;
}

const { test } = asRoot('etcdctl', 'curl', 'openssl');

test("the curl line continues with its own key, but not with another account's", async (t) => {
  const { home, invite } = await runningPortal(t);
  const { terminal, code } = await invite('ann');
  const prepared = workFolder('quorate-join');
  for (const commands of [
    `${prepared}; chown -R nobody quorate-join`,
    `${prepared}; chmod 777 quorate-join`,
    `${workFolder('other')}; ln -s other quorate-join`,
  ]) {
    const folder = sharedFolder(home, commands);
    const { failed, stderr } = await shell(`cd ${folder}; ${terminal}`, { QUORATE_CODE: code });
    t.true(failed, commands);
    t.regex(stderr, /quorate-join is a link, belongs to another account, or is open to others/);
    t.false(existsSync(join(folder, 'ann')));
  }
  const own = sharedFolder(home, `${prepared}; cp quorate-join/key first.key`);
  const resumed = await shell(`cd ${own}; ${terminal} && cmp first.key ann/ann.key`, { QUORATE_CODE: code });
  t.false(resumed.failed, resumed.stderr);
  t.true(await writes({ name: 'ann', folder: join(own, 'ann') }));
});

test("join and renewals use no key, folder or script of another account, but root may fill a service's folder", async (t) => {
  const { home, invite } = await runningPortal(t);
  const { link, code } = await invite('ann');
  process.env.SHARED_CODE = code;
  const joinInto = (folder: string) => runHere(['join', link, '--code-env', 'SHARED_CODE', '--out', folder]);
  for (const [commands, out] of [
    [`mkdir ann; ${newKey('ann/ann.key')}; chown -R nobody ann`, 'ann'],
    ['mkdir other; ln -s other ann; chown -h nobody ann', 'ann'],
    [`${newKey('ann.key')}; chown nobody ann.key`, '.'],
    [`${newKey('ann.key.new')}; chown nobody ann.key.new`, '.'],
  ] as const) {
    const folder = join(sharedFolder(home, commands), out);
    const refused = await joinInto(folder);
    t.is(refused.code, 1, commands);
    t.regex(refused.stderr, /belongs to another account/);
    t.false(existsSync(join(folder, 'ann.crt')));
  }
  const service = join(home, 'service');
  await shell(`chmod 755 ${home}; install -d -o nobody ${service}`);
  t.is((await joinInto(service)).code, 0);

  const kit = sharedFolder(home, `cp ${service}/* .; echo 'touch ran' >on-renew.sh; chown nobody on-renew.sh`);
  t.regex((await shell(`sh ${kit}/renew.sh`)).stderr, /on-renew.sh belongs to another account/);
  t.false(existsSync(join(kit, 'ran')));
});
