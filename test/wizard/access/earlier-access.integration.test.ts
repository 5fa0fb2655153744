import test from 'ava';
import { readAccess } from '../../../wizard/access/live.ts';
import { rootClient } from '../../support/local-cluster.ts';
import { prepared } from '../../support/prepared-cluster.ts';

test('users and roles that were read before are reused only at the same auth revision', async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'included' });
  await runOk('up -d');
  const client = rootClient(t, cluster);
  const earlier = { users: new Map([['app', ['remembered']]]), roles: new Map([['writer', []]]) };
  const readAt = async (revision: number | undefined) => {
    const { users, roles } = await readAccess(client, AbortSignal.timeout(60_000), {}, { ...earlier, revision });
    return [users.get('app'), roles.get('writer')?.length];
  };

  const { revision } = await client.auth.status();
  t.deepEqual(await readAt(revision), [['remembered'], 0]);
  t.deepEqual(await readAt(undefined), [['writer'], 1]);
  await client.auth.roleAdd('other');
  t.deepEqual(await readAt(revision), [['writer'], 1]);
});
