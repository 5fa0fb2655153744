import { readFileSync } from 'node:fs';
import { asUser, etcdctlFor } from '../../../support/etcdctl.js';
import { plannedCluster } from '../../../support/local-cluster.js';
import { main, runHint } from '../../../support/quorate.js';
import { requires } from '../../../support/required-tools.js';
import { choose, openPane } from '../../../support/tmux.js';

requires('tmux', 'etcdctl').test(
  'at a terminal, apply lists the changes, and makes all, only the files, or none',
  async (t) => {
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
      await choose(declined, 'Apply these changes', 'No'),
      /~ max-txn-ops 64 +restarts m1; requests fail meanwhile\n +~ role writer +read prefix \/app\/ instead/,
    );
    await declined.shows(/ended with 130/);
    t.notRegex(settings(), /MAX_TXN_OPS/);

    const filesOnly = open();
    await choose(filesOnly, 'Apply these changes', 'Only write');
    t.regex(
      await filesOnly.shows(/ended with 0/),
      /not in effect yet: .*role writer.*withdrawn: app \(write prefix \/app\/\)/s,
    );
    t.regex(settings(), /MAX_TXN_OPS/);
    t.is(cluster.pid('m1'), pid);

    const everything = open();
    await choose(everything, 'Apply these changes', 'Yes');
    await everything.shows(/demo matches its plan.*ended with 0/s, 60_000);
    t.regex(readFileSync(`/proc/${cluster.pid('m1')}/environ`, 'utf8'), /MAX_TXN_OPS=64/);
    t.regex(await etcdctl('role', 'get', 'writer'), /KV Write:\n$/);

    cluster.writePlan((text) => text.replace(/users: .*/, 'users: []'));
    const lockout = open();
    await lockout.shows(/warning: all certificates of app[\s\S]*⏎ select/);
    lockout.press('Enter');
    await lockout.shows(/ended with 130/);
    t.is(await etcdctl('user', 'list'), 'app\nroot\n');
  },
);
