// test/servers/admins.long.test.ts has upkeep after another administrator's change.

import assert from 'node:assert';
import { once } from 'node:events';
import { chmodSync, writeFileSync } from 'node:fs';
import { generateIdentity } from 'age-encryption';
import test from 'ava';
import { takeLock } from '../../../../wizard/dir/lock.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { execute } from '../../../support/programs.ts';
import { main } from '../../../support/quorate.ts';
import { recordPlan } from '../../../support/record.ts';

test('without a terminal, upkeep waits for a command that holds DIR, and then reads the plan', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  await runOk('up -d');
  const lock = await takeLock(cluster.dir, { command: 'deploy' });
  const upkeep = execute(process.execPath, [main, 'upkeep', '--dir', cluster.dir], { timeout: 60_000 });
  assert(upkeep.child.stderr);
  t.regex(String(await once(upkeep.child.stderr, 'data')), /waiting: .*quorate deploy/);
  cluster.writePlan((text) => `${text}upkeep: { backups: { command: 'cat >/dev/null' } }\n`);
  await recordPlan(cluster.dir);
  await lock.release();
  const { stdout } = await upkeep;
  t.regex(stdout, /^copied /m);
});

test('no timer is installed with a key that is missing, public or not in the plan', async (t) => {
  const { cluster, run } = await prepared(t, {});
  const file = cluster.at('key.txt');
  const install = async () => (await run(`upkeep --install --identity ${file}`)).stderr;
  t.regex(await install(), /key\.txt can't be read/);
  writeFileSync(file, await generateIdentity());
  chmodSync(file, 0o644);
  t.regex(await install(), /can be read by other users/);
  chmodSync(file, 0o600);
  t.regex(await install(), /is not the key of an administrator/);
  t.is((await run(`upkeep --status --identity ${file}`)).code, 64);
});
