import { etcdctlAs } from '../../../support/etcdctl.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { runOk } from '../../portal/kits.ts';

requires('etcdctl').test('access denied advises a prefix only for requests that a prefix would allow', async (t) => {
  const cluster = await appliedCluster(t);
  const run = (line: string) => runOk(t, cluster, ...line.split(' '));
  await run('up -d');
  const app = etcdctlAs(cluster, 'app');
  await app('put', '/app/a', '1');
  t.regex(await app('compact', '2'), /permission denied/);
  t.regex(await app('role', 'grant-permission', 'writer', 'read', '/b'), /permission denied/);
  const reserved = await run('access denied');
  t.regex(reserved, /only the role root allows Compact, RoleGrantPermission;.* quorate user grant USER root/);
  t.notRegex(reserved, /prefix/);

  t.regex(await app('get', '/other'), /permission denied/);
  t.regex(await run('access denied'), /role grant ROLE --read PREFIX.*\nonly the role root allows Compact/);
  await run('user grant app root');
  t.regex(await app('compact', '2'), /compacted revision 2/);
});
