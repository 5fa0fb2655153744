import test from 'ava';
import { chooseSnapshotSource } from '../../../../wizard/members/client/snapshot-save.ts';
import { respondingMembers } from '../../../../wizard/members/client/survey.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';

test('a backup waits for a member that the survey counts as down', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  await runOk('up -d');
  const client = rootClient(t, cluster);
  const { signal } = new AbortController();
  const pid = Number(cluster.pid('m1'));
  process.kill(pid, 'SIGSTOP');
  // Its first request begins before the survey's, so it has timed out when the member continues.
  const source = chooseSnapshotSource(client, signal);
  const survey = respondingMembers(client, signal).finally(() => process.kill(pid, 'SIGCONT'));
  const [chosen, responding] = await Promise.all([source, survey]);
  t.deepEqual(responding, []);
  t.is(chosen.endpoint, client.endpoints[0] as string);
});
