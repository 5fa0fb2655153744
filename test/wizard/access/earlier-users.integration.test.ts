import test from 'ava';
import { readAccess } from '../../../wizard/access/live.js';
import { rootClient } from '../../support/local-cluster.js';
import { prepared } from '../../support/prepared-cluster.js';

test('users that were read before are reused only at the same auth revision', async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'included' });
  await runOk('up -d');
  const client = rootClient(t, cluster);
  const users = new Map([['app', ['remembered']]]);
  const rolesAt = async (revision: number | undefined) =>
    (await readAccess(client, AbortSignal.timeout(60_000), {}, { revision, users })).users.get('app');

  const { revision } = await client.auth.status();
  t.deepEqual(await rolesAt(revision), ['remembered']);
  t.deepEqual(await rolesAt(undefined), ['writer']);
  await client.auth.roleDelete('writer');
  t.deepEqual(await rolesAt(revision), []);
});
