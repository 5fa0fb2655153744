import { rmSync } from 'node:fs';
import test from 'ava';
import { prepared } from '../../../support/prepared-cluster.ts';

test('upkeep fails while a certificate of the plan is missing', async (t) => {
  const { cluster, run, runOk } = await prepared(t, {});
  await runOk('up -d');
  for (const file of ['users/app/app.crt', 'users/app/app.key', 'members/m1/etc/quorate/peer.crt'])
    rmSync(cluster.at(file));
  const { code, stderr } = await run('upkeep');
  t.is(code, 1);
  t.regex(stderr, /certificates: can't renew app, m1\/peer: .* missing.*\nhint: quorate apply --dir /);
  await runOk('apply');
  await runOk('upkeep');
});
