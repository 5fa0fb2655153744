import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { testEngine } from '../support/engines.ts';
import { execute } from '../support/programs.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { type Admin, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServersWith, type Server, type Servers } from './servers.ts';
import { clientOf, folderWithPlan, refused, stateOf } from './site.ts';

const engine = testEngine();

/** The admin's machine has no address in this network. */
const peerAddress = ({ address }: Server): string => address.replace('10.78.', '10.79.');

const addPeerNetwork = (servers: readonly Server[]): Promise<unknown> =>
  Promise.all(servers.map((server) => server.run(`ip address add ${peerAddress(server)}/16 dev host0`)));

const blockPeerPort = (servers: readonly Server[]): Promise<unknown> =>
  Promise.all(
    servers.map((server) =>
      server.run(
        `nft 'add table inet site; add chain inet site in { type filter hook input priority 0; }; add rule inet site in ip daddr ${server.address} tcp dport 2380 drop'`,
      ),
    ),
  );

async function editPlan({ dir }: Admin, change: (text: string) => string): Promise<void> {
  const path = join(dir, 'quorate.yaml');
  await writeFile(path, change(await readFile(path, 'utf8')));
}

const withPeerHosts = (text: string): string =>
  text.replace(/host: 10\.78\.(\S+) /g, 'host: 10.78.$1, peerHost: 10.79.$1 ');

/** A write through each member, and the peer URLs as etcdctl lists them. */
async function peerUrls(
  t: ExecutionContext,
  network: Pick<Servers<0>, 'admin' | 'sshConfig'>,
  admin: Admin,
  servers: readonly Server[],
) {
  for (const server of servers) {
    const app = await clientOf(t, { ...network, servers: [server] }, admin, 'app');
    t.is(await app('put', '/app/a', server.name), 'OK');
  }
  const root = await clientOf(t, { ...network, servers }, admin, 'root');
  return ((await root('member', 'list')).match(/[\d.]+(?=:2380)/g) ?? []).sort();
}

onServersWith('nft').serial(
  `${engine}: a cluster works with its peer port blocked on the client network`,
  async (t) => {
    const network = withCommandHost(t, await bootInstalledServers(t, 4));
    const [h1, h2, h3, h4] = network.servers;
    const admin = await folderWithPlan(t, { ...network, servers: [h1, h2, h3] }, { engine });
    const { runOk, quorate } = admin;
    const program = programOf(engine);
    await blockPeerPort(network.servers);
    t.regex(await refused(t, admin, 'deploy', '--yes', ...program), /a firewall blocks it/);
    await editPlan(admin, withPeerHosts);
    t.regex(await refused(t, admin, 'deploy', '--yes', ...program), /10\.79\.0\.11 is not an address of its host/);
    await addPeerNetwork(network.servers);
    await runOk('apply', '--live', '--yes', ...program);
    t.deepEqual(await peerUrls(t, network, admin, [h1, h2, h3]), [h1, h2, h3].map(peerAddress));
    t.regex(await h1.run('ss -Hltn sport = :2380'), /^LISTEN.* 10\.79\.0\.11:2380 .*\n$/);
    t.notRegex(await runOk('status'), /peer/);
    t.notRegex((await quorate('doctor')).stdout, /peer port|peer certificate/);
    await runOk('cert', 'verify', '--live');

    t.is((await quorate('member', 'replace', 'm3', h4.address, '--yes')).code, 64);
    await runOk('member', 'replace', 'm3', `${h4.address},${peerAddress(h4)}`, '--yes', ...program);
    t.deepEqual(await peerUrls(t, network, admin, [h1, h2, h4]), [h1, h2, h4].map(peerAddress));

    await runOk('member', 'add', 'm5', `${h3.address},${peerAddress(h3)}`, '--yes', ...program);
    await runOk('member', 'remove', 'm5', '--yes');
    await Promise.all([h2.stop(), h4.stop()]);
    // The host of m5 still has its data, and the cluster has no quorum to confirm its removal.
    const replacement = `m2=${h3.address},${peerAddress(h3)}`;
    await runOk('recover', '--replace', replacement, '--drop', 'm3', '--yes', ...program);
    t.deepEqual(await peerUrls(t, network, admin, [h1, h3]), [h1, h3].map(peerAddress));
  },
);

onServersWith('nft').serial(`${engine}: all members move to another network, or the move is refused`, async (t) => {
  const network = withCommandHost(t, await bootInstalledServers(t, 4));
  const [h1, h2, h3, h4] = network.servers;
  const hosts = [h1, h2, h3];
  const admin = await folderWithPlan(t, { ...network, servers: hosts }, { engine });
  const apply = () => admin.runOk('apply', '--live', '--yes', ...programOf(engine));
  await addPeerNetwork(hosts);
  await apply();
  const original = await readFile(join(admin.dir, 'quorate.yaml'), 'utf8');
  const isRefused = async (message: RegExp): Promise<void> => {
    const before = await Promise.all(hosts.map(stateOf));
    t.regex(await refused(t, admin, 'apply', '--live', '--yes'), message);
    t.deepEqual(await Promise.all(hosts.map(stateOf)), before);
  };

  await editPlan(admin, (text) => text.replace(h3.address, `${h4.address}, ssh: root@${h3.address}`));
  await isRefused(/still leads to the host on which it runs.*member replace m3 10\.78\.0\.14/);

  await editPlan(admin, () => withPeerHosts(original));
  await apply();
  t.deepEqual(await peerUrls(t, network, admin, hosts), hosts.map(peerAddress));

  await editPlan(admin, () => original);
  await isRefused(/add 10\.79\.0\.11 to the addresses of m1/);
  await editPlan(admin, () => withPeerHosts(original).replace(/peerHost: (\S+)/g, 'addresses: [$1]'));
  await apply();
  await editPlan(admin, () => original);
  await apply();
  t.deepEqual(
    await peerUrls(t, network, admin, hosts),
    hosts.map(({ address }) => address),
  );

  await execute(...network.admin('ip', 'address', 'add', '10.79.0.1/16', 'dev', 'bridge'));
  const moved = (fields: string): string =>
    original.replace(/host: 10\.78\.(\S+) /g, `host: 10.79.$1, ssh: 10.78.$1${fields} `);
  await editPlan(admin, () => moved(''));
  await isRefused(/add 10\.78\.0\.11 to the addresses of m1/);
  await editPlan(admin, () => moved(', addresses: [10.78.$1]'));
  await apply();
  await blockPeerPort(hosts);
  const movedHosts = hosts.map((host) => ({ ...host, address: peerAddress(host) }));
  t.deepEqual(await peerUrls(t, network, admin, movedHosts), hosts.map(peerAddress));
});

onServersWith('nft').serial(
  'without SSH, members get a peerHost once all hosts have certificates for it',
  async (t) => {
    const network = withCommandHost(t, await bootServers(t, 3));
    const hosts = network.servers;
    const admin = await folderWithPlan(t, network, { engine: 'etcd' });
    await editPlan(admin, (text) => text.replace('run: systemd', '$&, filesOnly: true'));
    const original = await readFile(join(admin.dir, 'quorate.yaml'), 'utf8');
    const writeInstallers = () => admin.runOk('deploy', '--script', join(admin.dir, 'scripts'), ...programOf('etcd'));
    const install = async (host: Server): Promise<void> => {
      await copyFile(
        join(admin.dir, `scripts/install-m${hosts.indexOf(host) + 1}.sh`),
        join(host.disk, 'root/install.sh'),
      );
      await host.run('sh install.sh');
    };
    await addPeerNetwork(hosts);
    await writeInstallers();
    await Promise.all(hosts.map(install));
    await until('the cluster is healthy', async () => (await admin.quorate('status')).code === 0);
    await admin.runOk('bootstrap', '--yes');

    await editPlan(admin, withPeerHosts);
    t.regex(
      await refused(t, admin, 'apply', '--live', '--yes'),
      /undo the move, add 10\.79\.0\.11 to the addresses of m1/,
    );
    await editPlan(admin, () => withPeerHosts(original).replace(/peerHost: (\S+)/g, 'addresses: [$1]'));
    t.is((await admin.quorate('apply', '--live', '--yes')).code, 2);
    await writeInstallers();
    await Promise.all(hosts.map(install));

    await editPlan(admin, () => withPeerHosts(original));
    const { code, stderr } = await admin.quorate('apply', '--live', '--yes');
    t.is(code, 2, stderr);
    await writeInstallers();
    const root = await clientOf(t, network, admin, 'root');
    for (const host of hosts) {
      const [update = ''] =
        new RegExp(`member update \\w+ --peer-urls=https://${peerAddress(host)}:2380`).exec(stderr) ?? t.fail(stderr);
      await until('the member is updated', async () =>
        (await root(...update.split(' '))).includes('updated in cluster'),
      );
      await install(host);
      await until('the cluster is healthy', async () => (await admin.quorate('status')).code === 0);
    }
    await blockPeerPort(hosts);
    t.deepEqual(await peerUrls(t, network, admin, hosts), hosts.map(peerAddress));
  },
);
