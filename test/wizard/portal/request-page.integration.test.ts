import { etcdctlAs } from '../../support/etcdctl.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { portalHere } from './here.ts';
import { runOk } from './kits.ts';

requires('etcd', 'etcdctl', 'curl').test('views of the request page share one read of the roles', async (t) => {
  const { cluster, url, clock } = await portalHere(t, { requests: { roles: ['writer'] } }, { engine: 'etcd' });
  const raftIndex = async (): Promise<number> =>
    JSON.parse(await etcdctlAs(cluster, 'root')('endpoint', 'status', '-w', 'json'))[0].Status.raftIndex;
  const before = await raftIndex();
  const { stdout } = await shell(`curl -sk '${url}/request?view=[1-100]'`);
  t.is(stdout.match(/Permissions: read and write keys that begin with \/app\//g)?.length, 100);
  const entries = (await raftIndex()) - before;
  t.true(entries < 25, `${entries} Raft entries`);

  await runOk(t, cluster, 'role', 'grant', 'writer', '--read', '/news/');
  clock.aheadMs = 5_000;
  t.regex((await shell(`curl -sk ${url}/request`)).stdout, /\/news\//);
});
