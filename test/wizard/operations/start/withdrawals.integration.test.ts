import { readFileSync } from 'node:fs';
import test from 'ava';
import { bothEngines } from '../../../support/engines.ts';
import { requires } from '../../../support/required-tools.ts';
import { clientOf, countAccepted, narrowByEdit, startedCluster, write } from './stopped-access.ts';

for (const engine of bothEngines)
  requires('etcd').test(`${engine}: access that was withdrawn while stopped never works again`, async (t) => {
    const started = await startedCluster(t, { engine });
    const { cluster, runOk } = started;
    const asApp = clientOf(cluster, 'app');
    t.true(await asApp(write));
    await runOk('down');
    await narrowByEdit(started);
    t.is(
      await countAccepted(
        () => asApp(write),
        () => runOk('up -d'),
      ),
      0,
    );
    t.true(await asApp((client) => client.put('/app/own/key', 'value')));
    await runOk('plan');
  });

test('up starts a member once if no access has changed, and exits with 2 if a withdrawal stays pending', async (t) => {
  const { cluster, run, runOk } = await startedCluster(t, {});
  await runOk('down');
  cluster.writePlan((text) => text.replace('roles: [writer] }', '$&, { name: ann, roles: [writer] }'));
  t.regex(await runOk('up -d'), /pending edits/);
  t.is(readFileSync(cluster.at('run/m1.log'), 'utf8').match(/\bpublished .*\bto cluster\b/g)?.length, 2);

  cluster.writePlan((text) => text.replace('prefix: /app/', 'prefix: /app/own/'));
  const { code, stderr } = await run('up -d');
  t.is(code, 2);
  t.regex(stderr, /access that the plan withdraws still works, until quorate apply/);
  await runOk('up -d --yes');
  t.false(await clientOf(cluster, 'app')(write));
});
