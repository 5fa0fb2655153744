import { join } from 'node:path';
import { execute } from '../support/programs.ts';
import { adminOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';

const whatIsLeft =
  'ls -A /opt /usr/local/bin /etc/quorate /var/lib/quorate /var/lib/etcd /etc/systemd/system/quorate* 2>/dev/null || true';

onServers.test('deploy brings a cluster to three servers, and later changes, and takes it away again', async (t) => {
  const servers = await bootServers(t, 3);
  const { dir, quorate, runOk } = await adminOf(t, servers, 'included');
  const [h1] = servers.servers;
  const first = await runOk('deploy', '--yes', '--verbose');
  t.regex(first, /m3 \(10\.78\.0\.13\): needs changes\n1\. m1, m2, m3: upload and test release .*\n2\. .*, start, /);
  t.regex(first, /^verified: requests without a certificate are rejected/m);
  t.regex(first, /^demo is healthy: m1, m2, m3$/m);
  t.regex(first, /verified: a key was written, read and deleted\n/);
  t.like(await quorate('kv', 'get', '--prefix', '', '--as', 'root'), { code: 0, stdout: '' });
  t.regex(await runOk('deploy'), /m1 \(10\.78\.0\.11\): up to date\n/);

  await runOk('kv', 'put', '/app/hello', 'world');

  // Two hosts are unreachable from this machine only: a recovery would split the cluster.
  const route = (verb: string) => execute(...servers.admin('ip', 'route', verb, 'unreachable', '10.78.0.12/31'));
  await route('add');
  const cutOff = await quorate('recover', '--drop', 'm2', 'm3', '--yes');
  t.is(cutOff.code, 1);
  t.regex(cutOff.stderr, /the cluster has a quorum, but this machine can't reach m2, m3/);
  await route('delete');

  t.regex(await runOk('member', 'replace', 'm2', '--yes'), /m2 has joined the cluster as a voter/);
  const snapshot = join(dir, 'backup.db');
  await runOk('snapshot', 'save', snapshot);
  await runOk('kv', 'put', '/app/hello', 'later');
  t.regex(
    await runOk('snapshot', 'restore', snapshot, '--yes'),
    /^restored 1 key; demo is healthy.*Previous data +moved aside/ms,
  );
  t.regex((await quorate('kv', 'get', '/app/hello')).stdout, /world\n$/);

  await runOk('deploy', '--remove', '--data', '--yes');
  t.is(await h1.run(whatIsLeft), '/opt:\n\n/usr/local/bin:\n');
});
