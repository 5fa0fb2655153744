import { readFileSync } from 'node:fs';
import { asUser, etcdctlFor } from '../../../../support/etcdctl.ts';
import { plannedCluster } from '../../../../support/local-cluster.ts';
import { main, runHint } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { openPane, reply } from '../../../../support/tmux.ts';

requires('tmux', 'etcdctl').test('at a terminal, apply lists the changes, and makes all or none', async (t) => {
  const cluster = await plannedCluster(t);
  const etcdctl = etcdctlFor(asUser(cluster, 'root'));
  const unconfirmed = await cluster.run(['apply', '--live']);
  t.deepEqual([unconfirmed.code, cluster.pid('m1')], [2, undefined]);
  t.is((await runHint(/^hint: (.*)/m.exec(unconfirmed.stderr)?.[1] ?? 'false')).code, 0);
  const open = () => openPane(t, `clear; '${process.execPath}' '${main}' apply --dir '${cluster.dir}'`);
  const settings = (): string => readFileSync(cluster.at('members/m1/etc/quorate/member.env'), 'utf8');
  const pid = cluster.pid('m1');
  cluster.writePlan((text) =>
    text.replace('name: demo', '$&, settings: { max-txn-ops: 64 }').replace('readwrite', 'read'),
  );

  const declined = open();
  t.regex(
    await reply(declined, 'Apply these changes', 'n'),
    /~ max-txn-ops 64 +restarts m1; requests fail meanwhile\n +~ role writer +read prefix \/app\/ instead/,
  );
  await declined.shows(/ended with 130/);
  t.notRegex(settings(), /MAX_TXN_OPS/);

  t.is(cluster.pid('m1'), pid);

  const everything = open();
  await reply(everything, 'Apply these changes', 'y');
  await everything.shows(/demo matches its plan.*ended with 0/s, 60_000);
  t.regex(readFileSync(`/proc/${cluster.pid('m1')}/environ`, 'utf8'), /MAX_TXN_OPS=64/);
  t.regex(await etcdctl('role', 'get', 'writer'), /KV Write:\n$/);

  cluster.writePlan((text) => text.replace(/users: .*/, 'users: []'));
  const lockout = open();
  await lockout.shows(/warning: all certificates of app[\s\S]*\(y\/N\)/);
  lockout.press('Enter');
  await lockout.shows(/ended with 130/);
  t.is(await etcdctl('user', 'list'), 'app\nroot\n');
});
