import { existsSync, readFileSync } from 'node:fs';
import test from 'ava';
import { connect, openCluster } from '../../../wizard/index.ts';
import { testEngine } from '../../support/engines.ts';
import { asUser, etcdctlFor } from '../../support/etcdctl.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { execute } from '../../support/programs.ts';
import { requires } from '../../support/required-tools.ts';
import { eventually } from '../../support/wait.ts';

const engine = testEngine();

const library = new URL('../../../dist/bundle/index.js', import.meta.url);

requires('etcd', 'etcdctl').test(
  `a program starts and changes a cluster, and prints nothing (${engine})`,
  async (t) => {
    const folder = await plannedCluster(t, { engine });
    const { dir } = folder;
    const etcdctl = etcdctlFor(asUser(folder, 'root'));
    const program = `const { openCluster } = await import('${library}');
      await (await openCluster({ dir: process.argv[1] })).apply();`;
    const output = await execute(process.execPath, ['--input-type=module', '-e', program, dir]);
    t.deepEqual(output, { stdout: '', stderr: '' });

    const cluster = await openCluster({ dir });
    const [ann] = await Promise.all([
      cluster.addUser('ann', { roles: ['writer'] }),
      cluster.addUser('bob', { roles: ['writer'] }),
    ]);
    const client = connect(ann);
    t.teardown(() => client.close());
    await client.put('/app/a', 'one');
    await t.throwsAsync(client.put('/other', 'one'), { code: 'permission-denied' });

    const plan = readFileSync(folder.at('quorate.yaml'), 'utf8').replace('readwrite', 'read');
    const { applied, left } = await (await openCluster({ dir, plan })).apply();
    t.like(applied.at(-1), { subject: 'role writer', effect: 'read prefix /app/ instead of readwrite prefix /app/' });
    t.deepEqual([left, await cluster.changes()], [[], []]);
    await t.throwsAsync(client.put('/app/a', 'two'), { code: 'permission-denied' });
    t.is(await etcdctl('get', '/app/a', '--print-value-only'), 'one\n');

    await t.throwsAsync(cluster.removeUser('root'), { code: 'usage' });
    await t.throwsAsync(cluster.addUser('eve', { roles: ['nothing'] }), { code: 'answer-refused' });
    await cluster.removeUser('ann');
    t.is(await etcdctl('user', 'list'), 'app\nbob\nroot\n');
    t.true((await cluster.status()).healthy);
    await cluster.stop();
    t.false((await cluster.status()).healthy);
  },
);

test('a missing or invalid plan is an error with a code, and nothing is written', async (t) => {
  const dir = (await plannedCluster(t)).at('other');
  await t.throwsAsync(openCluster({ dir }), { code: 'plan-missing' });
  for (const plan of [{ version: 1 }, 'members: ['])
    await t.throwsAsync(openCluster({ dir, plan }), { code: 'plan-refused' });
  t.false(existsSync(dir));
});

test('an aborted apply is cancelled, and the next one completes with the same encrypted CA', async (t) => {
  const folder = await plannedCluster(t);
  const cluster = await openCluster({ dir: folder.dir, caPassphrase: 'correct horse battery' });
  const abort = new AbortController();
  const cancelled = t.throwsAsync(cluster.apply({ signal: abort.signal }), { code: 'cancelled' });
  await eventually('the CA exists', () => existsSync(folder.at('pki/ca.crt')) || undefined);
  abort.abort('any reason');
  await cancelled;

  await cluster.apply();
  t.true((await cluster.status()).healthy);
  t.regex(readFileSync(folder.at('pki/ca.key'), 'utf8'), /ENCRYPTED/);
});
