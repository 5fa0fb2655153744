import test from 'ava';
import { memberNames, parseServerList } from '../../../../wizard/plan/server-list.ts';
import { installerLines } from '../../../../wizard/ui/interview/installer-lines.ts';
import { findSharedHosts } from '../../../../wizard/ui/interview/shared-hosts.ts';

for (const [text, expected] of [
  ['10.0.0.1\tetcd1\n10.0.0.2 etcd2\n10.0.0.3 etcd3', 'etcd1=10.0.0.1 etcd2=10.0.0.2 etcd3=10.0.0.3'],
  ['fd00::1 a.example fd00::2 b.example -l admin', 'a.example=fd00::1 b.example=fd00::2'],
  ['10.0.0.1 db2', 'm1=10.0.0.1 m2=db2'],
  ['10.0.0.1 db2 10.0.0.3', 'm1=10.0.0.1 m2=db2 m3=10.0.0.3'],
  ['10.0.0.1 me@db2 10.0.0.3 db4', 'm1=10.0.0.1 m2=db2 m3=10.0.0.3 m4=db4'],
] as const)
  test(`the servers ${JSON.stringify(text)} are ${expected}`, (t) => {
    const { servers } = parseServerList(text);
    t.is(servers.map(({ host }, at) => `${memberNames(servers)[at]}=${host}`).join(' '), expected);
  });

test('lines of a hosts file with several names are refused', (t) => {
  t.throws(() => parseServerList('10.0.0.1 a.example a 10.0.0.2 b.example b'), { message: /hosts file/ });
});

test('members whose names resolve to one address get a warning', async (t) => {
  const resolve = async (host: string): Promise<readonly string[]> => (host === 'etcd1' ? ['10.0.0.1'] : []);
  const members = ['10.0.0.1', 'etcd1', '10.0.0.2', 'unknown', 'unknown2'].map((host, at) => ({
    name: `m${at + 1}`,
    host,
  }));
  const [warning = '', ...others] = await findSharedHosts(members, resolve);
  t.regex(warning, /^m1 \(10\.0\.0\.1\) and m2 \(etcd1\) resolve to the same address/);
  t.deepEqual(others, []);
});

const run = 'sh i.sh && rm i.sh';

for (const [member, ssh, lines] of [
  [{ host: '10.0.0.1' }, {}, ['scp d/i.sh 10.0.0.1:', `ssh -t 10.0.0.1 'sudo ${run}'`]],
  [{ host: 'fd00::1' }, { user: 'root' }, ["scp d/i.sh 'root@[fd00::1]:'", `ssh -t root@fd00::1 '${run}'`]],
  [
    { host: '10.0.0.1', ssh: 'ssh://me@db1:2222' },
    { user: 'other', port: 22, key: '/k' },
    ['scp -i /k -o Port=2222 d/i.sh me@db1:', `ssh -t -i /k -o Port=2222 me@db1 'sudo ${run}'`],
  ],
  [{ host: '10.0.0.1', local: true }, {}, ['sudo sh d/i.sh']],
] as const)
  test(`the lines that run the installer of ${JSON.stringify(member)}`, (t) => {
    t.deepEqual(installerLines({ cluster: { ssh } }, { name: 'm1', ...member }, 'd/i.sh', '/dir'), lines);
  });
