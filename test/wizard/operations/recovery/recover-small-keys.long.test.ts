import test from 'ava';
import { rootClient } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';

test('after small keys have filled the store, deleting them and one recovery make room on all members', async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'included', count: 3 });
  await runOk('up -d');
  const client = rootClient(t, cluster);
  // Long keys without values: the record of a deletion is then as large as that of the put.
  const put = (n: number) => client.put(`/app/${String(n).padStart(100, '0')}`, '');
  for (let first = 0; first < 4000; first += 100)
    await Promise.all(Array.from({ length: 100 }, (_, n) => put(first + n)));
  await runOk('down');
  // With small batches, the members that nobody waits for take seconds to compact.
  const settings = 'settings: { quota-backend-bytes: 1000000, compaction-batch-limit: 10 }';
  cluster.writePlan((text) => text.replace('name: demo,', `name: demo, ${settings},`));
  await runOk('apply');
  await runOk('up -d');

  await runOk('kv del /app/ --prefix');
  t.regex(await runOk('recover --yes'), /accepts writes/);
  for (const endpoint of client.endpoints) {
    const { dbSize } = await client.status(endpoint);
    t.true(dbSize < 1_000_000, `${endpoint}: ${dbSize} bytes`);
  }
});
