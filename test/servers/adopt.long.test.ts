import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { findInPath } from '../../wizard/util/find-in-path.ts';
import { etcdctlFor, kitIn } from '../support/etcdctl.ts';
import { runDoctor } from '../support/final-checks/doctor.ts';
import { temporaryFolder } from '../support/folders.ts';
import { opensslFiles } from '../support/hand-made-etcd.ts';
import { type Admin, adminIn } from './quorate.ts';
import { bootServers, onServers, type Servers } from './servers.ts';
import { underLoad } from './under-load.ts';

interface SetUp extends Admin {
  etcdctl(...words: readonly string[]): Promise<string>;
}

/** Three members as somebody made them, with users, and their plan. */
async function setUpByHand(t: ExecutionContext, booted: Servers<3>): Promise<SetUp> {
  const { servers, admin } = booted;
  const made = temporaryFolder(t);
  const names = servers.map(({ address }) => `IP:${address}`).join(',');
  await opensslFiles(made, { server: `${names},IP:127.0.0.1`, root: 'DNS:root', app: 'DNS:app' });
  const cluster = servers.map(({ name, address }) => `${name}=https://${address}:2380`).join(',');
  // Each has its data and its settings where another person would have put them.
  const folders = ['/var/lib/etcd', '/srv/etcd', '/var/lib/etcd/default'];
  const own = ['--quota-backend-bytes=4000000000', '', '--heartbeat-interval 200 --election-timeout 2000'];
  const etcd = (await findInPath('etcd')) ?? '';
  for (const [at, { name, address, disk }] of servers.entries()) {
    await mkdir(join(disk, 'etc/etcd'));
    await cp(etcd, join(disk, 'usr/local/bin/etcd'));
    for (const file of ['ca.crt', 'server.crt', 'server.key']) await cp(join(made, file), join(disk, 'etc/etcd', file));
    const tls = '--cert-file=/etc/etcd/server.crt --key-file=/etc/etcd/server.key --trusted-ca-file=/etc/etcd/ca.crt';
    const flags = [
      `--name=${name} --data-dir=${folders[at]} --initial-cluster=${cluster} ${own[at]}`,
      `--listen-client-urls=https://${address}:2379,https://127.0.0.1:2379 --advertise-client-urls=https://${address}:2379`,
      `--listen-peer-urls=https://${address}:2380 --initial-advertise-peer-urls=https://${address}:2380`,
      `${tls} --client-cert-auth ${tls.replaceAll('--', '--peer-')} --peer-client-cert-auth`,
    ].join(' ');
    await writeFile(
      join(disk, 'etc/systemd/system/etcd.service'),
      `[Service]\nEnvironment=ETCD_SNAPSHOT_COUNT=5000\nExecStart=/usr/local/bin/etcd ${flags}\n[Install]\nWantedBy=multi-user.target\n`,
    );
    await servers[at]?.run('systemctl daemon-reload; systemctl enable --quiet --now etcd');
  }

  const owner = await adminIn(t, booted);
  const { runOk } = owner;
  const at = (name: string): string => join(made, name);
  const endpoints = servers.map(({ address }) => `https://${address}:2379`).join(',');
  const etcdctl = etcdctlFor({ ...kitIn(made, 'root'), endpoints: [endpoints], on: admin });
  await etcdctl('role', 'add', 'writer');
  await etcdctl('role', 'grant-permission', 'writer', '--prefix', 'readwrite', '/app/');
  for (const [user, role] of [
    ['root', 'root'],
    ['app', 'writer'],
  ] as const) {
    await etcdctl('user', 'add', user, '--no-password');
    await etcdctl('user', 'grant-role', user, role);
  }
  await etcdctl('auth', 'enable');
  await etcdctl('put', '/kept', 'yes');

  const [first = ''] = endpoints.split(',');
  const tls = ['--cacert', at('ca.crt'), '--cert', at('root.crt'), '--key', at('root.key')];
  await runOk('adopt', '--endpoints', first, ...tls);
  await runOk('cert', 'ca-import', at('ca.crt'), at('ca.key'));
  await runOk('apply', '--yes');
  return { ...owner, etcdctl };
}

onServers.serial('an etcd that was set up by hand is taken over under load, with its data and settings', async (t) => {
  const booted = await bootServers(t, 3);
  const { servers } = booted;
  const { dir, quorate, runOk, etcdctl } = await setUpByHand(t, booted);
  const checked = await runDoctor((args) => quorate(...args));
  t.not(checked.code, 1, checked.stdout);
  await servers[1]?.run('mkdir -p /var/lib/etcd/member; echo old >/var/lib/etcd/member/other');
  await underLoad(
    t,
    booted,
    dir,
    async () => {
      t.regex(
        await runOk('deploy', '--yes', '--verbose'),
        /\d\. h1: take over the etcd that runs there, wait until healthy\n/,
      );
    },
    { pauseMs: 20 },
  );
  t.is(await etcdctl('get', '/kept'), '/kept\nyes\n');
  t.regex(await runOk('deploy'), /h3 \(10\.78\.0\.13\): up to date\n/);
  t.is((await quorate('cert', 'verify', '--live')).code, 0);
  t.is(await servers[1]?.run('cat /var/lib/etcd/retired-*/member/other'), 'old\n');
  const settings =
    'tr "\\0" "\\n" </proc/$(pidof etcd)/environ | grep -E "QUOTA|HEARTBEAT|ELECTION|SNAPSHOT" | sort | xargs';
  t.deepEqual(await Promise.all(servers.map((server) => server.run(settings))), [
    'ETCD_QUOTA_BACKEND_BYTES=4000000000 ETCD_SNAPSHOT_COUNT=5000\n',
    'ETCD_SNAPSHOT_COUNT=5000\n',
    'ETCD_ELECTION_TIMEOUT=2000 ETCD_HEARTBEAT_INTERVAL=200 ETCD_SNAPSHOT_COUNT=5000\n',
  ]);
});

onServers.serial('a take-over during which a host loses power goes on once it is back', async (t) => {
  const booted = await bootServers(t, 3);
  const [, h2] = booted.servers;
  const { quorate, runOk, etcdctl } = await setUpByHand(t, booted);
  const deploy = quorate('deploy', '--yes');
  // From then on its files are those of the plan, and its data may be in either place.
  const begun = 'until [ -e /etc/quorate/.taking-over ]; do sleep 0.02; done';
  await h2.run(begun);
  await h2.stop();
  const { code, stderr } = await deploy;
  t.is(code, 1, stderr);
  await h2.boot();
  await runOk('deploy', '--yes');
  t.is(await etcdctl('get', '/kept'), '/kept\nyes\n');
  t.is((await quorate('status')).code, 0);
});
