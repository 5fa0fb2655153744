import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { testEngine } from '../support/engines.js';
import { until } from '../support/wait.js';
import { programOf } from './quorate.js';
import { bootServers, onServers, type Server } from './servers.js';
import { clientOf, folderWithPlan, refused, stateOf } from './site.js';

// etcd reads the revocation list from a copy on each host.
const engine = testEngine('etcd');

const secondsSince = (start: number): string => `${((performance.now() - start) / 1000).toFixed(1)} s`;

onServers.serial(
  `a revocation reaches the hosts that answer, and upkeep the one that was down: ${engine}`,
  async (t) => {
    const booted = await bootServers(t, 3);
    const [h1, h2, h3] = booted.servers;
    const admin = await folderWithPlan(t, booted, { engine });
    const { dir, runOk, quorate } = admin;
    const deploy = ['deploy', '--yes', ...programOf(engine)];
    let start = performance.now();
    await runOk(...deploy);
    t.log(`three bare hosts were healthy after ${secondsSince(start)}`);
    const eves = await Promise.all(
      booted.servers.map((each) => clientOf(t, { ...booted, servers: [each] }, admin, 'eve')),
    );
    const puts = (from: number, to: number) =>
      Promise.all(eves.slice(from, to).map((eve) => eve('put', '/app/a', '1')));
    t.deepEqual(await puts(0, 3), ['OK', 'OK', 'OK']);

    await rm(join(dir, 'run'), { recursive: true });
    const before = await stateOf(h1);
    t.regex(await runOk(...deploy, '--verbose'), /m1 \(10\.78\.0\.11\): up to date\n/);
    t.is(await stateOf(h1), before);

    // As in an incident.
    const root = await clientOf(t, booted, admin, 'root');
    await root('user', 'revoke-role', 'app', 'writer');
    await h3.stop();
    start = performance.now();
    const revoking = refused(t, admin, 'cert', 'revoke', 'eve', '--yes');
    const copy = (server: Server) => readFile(join(server.disk, 'etc/quorate-crl/ca.crl.der'), 'base64');
    const oldList = await copy(h1);
    await until('the hosts have the list', async () => (await copy(h1)) !== oldList && (await copy(h2)) !== oldList);
    t.log(`with a host down, the others had the revocation list after ${secondsSince(start)}`);
    t.regex(await revoking, /changes stay pending for m3/);
    t.log(`the command ended after ${secondsSince(start)}`);
    t.deepEqual(await puts(0, 2), ['refused', 'refused']);

    await h3.boot();
    await until('m3 accepts the revoked certificate', async () => (await puts(2, 3))[0] === 'OK');
    const status = await quorate('status');
    t.regex(status.stdout + status.stderr, /m3.*certificates/);
    t.regex((await quorate('doctor', '--json')).stdout, /host-outdated/);
    const process = 'systemctl show -p InvocationID quorate etcd';
    const processes = () => Promise.all([h1, h2, h3].map((server) => server.run(process)));
    const running = await processes();
    await quorate('upkeep');
    t.deepEqual(await puts(2, 3), ['refused']);
    t.notRegex((await quorate('doctor', '--json')).stdout, /host-outdated/);
    t.deepEqual(await processes(), running);
    t.is(await root('user', 'get', 'app'), 'User: app\nRoles:');
  },
);
