// test/servers/peer-network.long.test.ts has separate networks and a firewall.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { runtimeFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { parsePlan, parsePlanText } from '../../../../wizard/plan/parse.ts';
import { type Member, peerListenAddress, uncertifiedAddresses } from '../../../../wizard/plan/plan.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { plannedCluster } from '../../../support/local-cluster.ts';
import { execute } from '../../../support/programs.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

const shell = async (line: string): Promise<string> => (await execute('sh', ['-c', line])).stdout;

const planWith = (run: string, ...members: readonly object[]) =>
  parsePlan(
    {
      version: 1,
      cluster: { name: 'demo', run },
      members: members.map((each, at) => ({ name: `m${at + 1}`, ...each })),
    },
    'a plan',
  ).plan;

const member: Member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };

for (const run of ['systemd', 'static-pod'])
  test(`run: ${run} advertises peerHost to peers, and listens for them only there`, (t) => {
    const plan = planWith(run, { host: '10.0.0.1', peerHost: 'fd00::1', listen: '0.0.0.0' }, { host: '10.0.0.2' });
    t.like(runtimeFor(plan).layout.settings(plan.members[0] ?? t.fail(), '/dir'), {
      ETCD_LISTEN_PEER_URLS: 'https://[fd00::1]:2380',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'https://[fd00::1]:2380',
      ETCD_INITIAL_CLUSTER: 'm1=https://[fd00::1]:2380,m2=https://10.0.0.2:2380',
      ETCD_LISTEN_CLIENT_URLS: 'https://0.0.0.0:2379',
      ETCD_ADVERTISE_CLIENT_URLS: 'https://10.0.0.1:2379',
    });
  });

test('a peerHost that is a name, or that equals host, needs no address of its own', (t) => {
  t.is(peerListenAddress({ ...member, peerHost: 'm1.peers.example' }), '0.0.0.0');
  t.is(peerListenAddress({ ...member, peerHost: member.host, listen: '192.168.0.1' }), '192.168.0.1');
});

for (const [peerHost, message] of [
  ['10.1.0.2', /10\.1\.0\.2 is also the host of m1/],
  ['127.0.0.1', /loopback.*peerHost/],
  ['0.0.0.0', /not an address that others can connect to.*peerHost/],
] as const)
  test(`peerHost: ${peerHost} is refused`, (t) => {
    const members = [
      { host: '10.0.0.1', peerHost },
      { host: '10.0.0.2', peerHost: '10.1.0.2' },
    ];
    const error = t.throws(() => planWith('systemd', ...members));
    t.regex(JSON.stringify(error), message);
  });

test('new certificates wait for the move only if they lack an address that is in use', (t) => {
  const separate = { ...member, peerHost: '10.1.0.1' };
  t.deepEqual(uncertifiedAddresses(separate, member), []);
  t.deepEqual(uncertifiedAddresses(member, separate), ['10.1.0.1']);
  t.deepEqual(uncertifiedAddresses({ ...member, host: '10.2.0.1' }, member), ['10.0.0.1']);
  t.deepEqual(uncertifiedAddresses({ ...member, host: '10.2.0.1', addresses: ['10.0.0.1'] }, member), []);
});

test('a new member needs an address in the peer network of the others', async (t) => {
  const dir = temporaryFolder(t);
  const plan = { version: 1, cluster: { name: 'demo' }, members: [{ ...member, peerHost: '10.1.0.1' }] };
  writeFileSync(join(dir, 'quorate.yaml'), JSON.stringify(plan));
  t.is((await runHere(['apply', '--dir', dir])).code, 0);
  const { stderr } = await runHere(['member', 'add', 'm2', '10.0.0.2', '--dir', dir]);
  t.regex(stderr, /hint: .*10\.0\.0\.2,PEERHOST/);
});

requires('etcd', 'etcdctl', 'openssl', 'ss').test(
  'members with peerHost run, are adopted, and leave that network',
  async (t) => {
    const cluster = await plannedCluster(t, { engine: 'etcd', count: 3 });
    const { at, members } = cluster;
    const runOk = async (...words: readonly string[]): Promise<void> => {
      const { code, stdout, stderr } = await cluster.run(words);
      t.is(code, 0, stdout + stderr);
    };
    const listMembers = () => shell(`. ${at('users/root/root.env')}; etcdctl member list`);
    cluster.writePlan((text) => text.replace(/name: m(\d),/g, '$& peerHost: 127.0.1.$1,'));
    await runOk('apply', '--live', '--yes');
    const { clientPort, peerPort } = members[0] ?? t.fail();
    t.regex(await listMembers(), new RegExp(`m1, https://127.0.1.1:${peerPort}, https://127.0.0.1:${clientPort}`));
    t.regex(await shell(`ss -Hltn sport = :${peerPort}`), /^LISTEN.* 127\.0\.1\.1:\d+ .*\n$/);
    const namesIn = (file: string) => shell(`openssl x509 -noout -text -in ${at(`members/m1/etc/quorate/${file}`)}`);
    t.regex(await namesIn('peer.crt'), /127\.0\.1\.1/);
    t.notRegex(await namesIn('server.crt'), /127\.0\.1\.1/);
    t.notRegex((await cluster.run(['doctor'])).stdout, /peer port|peer certificate/);

    const dir = join(temporaryFolder(t), 'adopted');
    const kit = ['--cacert', 'ca.crt', '--cert', 'root.crt', '--key', 'root.key'].map((word) =>
      word.startsWith('-') ? word : at(`users/root/${word}`),
    );
    const adoption = await runHere(['adopt', '--endpoints', `https://127.0.0.1:${clientPort}`, ...kit, '--dir', dir]);
    t.is(adoption.code, 0, adoption.stderr);
    const { plan } = parsePlanText(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), 'quorate.yaml');
    t.deepEqual(plan.members.map(({ peerHost }) => peerHost).sort(), ['127.0.1.1', '127.0.1.2', '127.0.1.3']);

    const planned = readFileSync(at('quorate.yaml'), 'utf8');
    const certificate = await namesIn('peer.crt');
    cluster.writePlan(() => planned.replace(/ peerHost: [\d.]+,/g, ''));
    for (const words of [['apply', '--live', '--yes'], ['apply']]) {
      const { code, stderr } = await cluster.run(words);
      t.is(code, 1);
      t.regex(stderr, /add 127\.0\.1\.1 to the addresses of m1/);
    }
    t.is(await namesIn('peer.crt'), certificate);
    cluster.writePlan(() => planned.replace(/peerHost: ([\d.]+)/g, 'addresses: [$1]'));
    await runOk('apply', '--live', '--yes');
    t.notRegex(await listMembers(), /127\.0\.1\./);
    await runOk('kv', 'put', '/app/a', '1');
  },
);
