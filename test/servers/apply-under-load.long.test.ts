import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { Cluster } from '../edits/cluster.ts';
import { add, set } from '../edits/edit.ts';
import { checkOneCluster, clientUrl, oldKit, quotas, request, servedCertificate } from '../edits/observe.ts';
import { applyLive, checkConverged, startCluster } from '../edits/run.ts';
import { testEngine } from '../support/engines.ts';
import { until } from '../support/wait.ts';
import { onServersWith } from './servers.ts';

const engine = testEngine();

const tools = onServersWith('etcdctl', 'curl', 'openssl', 'ss');
const writer = fileURLToPath(new URL('../edits/writer-process.ts', import.meta.url));

const readWritten = (cluster: Cluster): Promise<string[]> =>
  request(cluster, oldKit(cluster, 'app'), 'get --prefix /app/written/ --print-value-only');

/**
 * Writes with a kit and endpoints from before `work`.
 * @returns the number of acknowledged puts; 0 if one failed
 */
async function writeDuring(cluster: Cluster, work: () => Promise<unknown>): Promise<number> {
  const args = [writer, cluster.file('kits/app'), ...cluster.members.map(clientUrl)];
  const child = spawn(...cluster.site.onAdminMachine(process.execPath, ...args), {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const printed = text(child.stdout);
  try {
    await until('the client writes', async () => (await readWritten(cluster)).some(Boolean));
    await work();
  } finally {
    child.stdin.end();
  }
  return Number(await printed);
}

tools.serial(
  `${engine}: one apply adds two members, a setting and a SAN, narrows a role, and loses no write`,
  async (t) => {
    const cluster = await Cluster.create(t, 'servers', engine, 2);
    const prefix = 'access.roles[writer].permissions[0].prefix';
    await cluster.edit([set(prefix, '/')]);
    await startCluster(cluster);
    await request(cluster, oldKit(cluster, 'app'), 'put /other x');

    await cluster.edit([
      add('members', { name: 'm4', ...cluster.site.memberFields(3) }),
      add('members', { name: 'm5', ...cluster.site.memberFields(4) }),
      set('cluster.settings[quota-backend-bytes]', 3 * 2 ** 30),
      add('members[m1].addresses', 'store.example'),
      set(prefix, '/app/'),
    ]);
    await cluster.quorate(['plan', '--live'], 2);
    const count = await writeDuring(cluster, () => cluster.quorate(applyLive));
    t.log(`${count} acknowledged writes`);
    t.true(count > 0, 'every put is acknowledged');

    await cluster.expectPlannedMembers();
    await checkOneCluster(cluster);
    const acknowledged = Array.from({ length: count }, (_, index) => String(index)).sort();
    for (const values of await readWritten(cluster))
      t.deepEqual(values.trim().split('\n'), acknowledged, 'every member has every write');
    t.deepEqual(await quotas(cluster), [3, 3, 3, 3, 3]);
    t.is((await servedCertificate(cluster, cluster.member('m1'))).checkHost('store.example'), 'store.example');
    await request(cluster, oldKit(cluster, 'app'), 'put /other x', 'denied');
    await checkConverged(cluster);
  },
);
