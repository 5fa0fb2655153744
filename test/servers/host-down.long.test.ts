import { appendFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { serviceName } from '../../wizard/plan/plan.ts';
import { bothEngines, testEngine } from '../support/engines.ts';
import { connectionFlags, kitIn } from '../support/etcdctl.ts';
import { startProgram } from '../support/programs.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { type Admin, programOf } from './quorate.ts';
import { onServers, type Server, type Servers } from './servers.ts';
import { clientOf, folderWithPlan, leavesSteps, refused, stateOf } from './site.ts';

// etcd reads the revocation list from a copy on each host.
const engine = testEngine('etcd');

const secondsSince = (start: number): string => `${((performance.now() - start) / 1000).toFixed(1)} s`;

/** Narrows a role and changes a setting, first while all members are stopped, and then while a host is down. */
async function checkPendingEdits(t: ExecutionContext, booted: Servers<3>, admin: Admin): Promise<void> {
  const { dir, quorate, runOk } = admin;
  const [planFile, record] = [join(dir, 'quorate.yaml'), join(dir, 'applied.yaml')];
  const edit = async (from: string, to: string) =>
    writeFile(planFile, (await readFile(planFile, 'utf8')).replace(from, to));
  const app = await clientOf(t, booted, admin, 'app');
  const applied = await readFile(record, 'utf8');
  await edit('readwrite', 'read');
  await edit('run: systemd', '$&, settings: { max-txn-ops: 200 }');
  for (const host of booted.servers) await host.run(`systemctl stop ${serviceName({ engine })}`);
  t.regex((await quorate('plan')).stderr, /^quorate apply --live --yes .*makes the changes/m);
  const idle = await quorate('apply', '--yes');
  t.is(idle.code, 2);
  t.regex(idle.stderr, /access of app.* works once the members run.*apply --live/s);
  for (const words of [['bootstrap'], ['access', 'apply']])
    t.regex(await refused(t, admin, ...words), /^hint: start the cluster.*quorate status/m);
  t.is(await readFile(record, 'utf8'), applied);
  await runOk('apply', '--live', '--yes');
  t.deepEqual([await app('get', '/app/a'), await app('put', '/app/a', '2')], ['/app/a\n1', 'refused']);

  const [, , h3] = booted.servers;
  await edit('prefix: /app/', 'prefix: /other/');
  await edit('max-txn-ops: 200', 'max-txn-ops: 300');
  await h3.stop();
  await refused(t, admin, 'apply', '--yes');
  t.is(await app('get', '/app/a'), 'refused');
  t.regex(await readFile(record, 'utf8'), /max-txn-ops: 200.*prefix: \/other\//s);
  await h3.boot();
  await runOk('apply', '--yes');
  t.regex(await readFile(record, 'utf8'), /max-txn-ops: 300/);
}

onServers.serial(
  `a revocation reaches the hosts that answer, and upkeep the one that was down: ${engine}`,
  async (t) => {
    const booted = await bootInstalledServers(t, 3);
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
    const revoking = leavesSteps(t, admin, 'cert', 'revoke', 'eve', '--yes');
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
    await checkPendingEdits(t, booted, admin);
  },
);

const job = 'quorate-upkeep-access';
const listKey = 'quorate/revocation-list/demo';

for (const engine of bothEngines)
  onServers.serial(`a host that was down fetches the revocation list from the store: ${engine}`, async (t) => {
    const booted = await bootInstalledServers(t, 3);
    const [h1, , h3] = booted.servers;
    const admin = await folderWithPlan(t, booted, { engine });
    const { dir, runOk, quorate } = admin;
    await appendFile(join(dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
    await runOk('deploy', '--yes', ...programOf(engine));
    const root = await clientOf(t, booted, admin, 'root');
    const eve = await clientOf(t, { ...booted, servers: [h3] }, admin, 'eve');
    const listOn = ({ disk }: Server) => readFile(join(disk, 'etc/quorate-crl/ca.crl.der'), 'base64');
    const stored = async () => JSON.parse(await root('get', listKey, '-w', 'json')).kvs?.[0].value;
    await h1.run(`systemctl start ${job}`);
    t.is(await stored(), undefined);

    // The timer stays off after the boot, until a connection is open.
    await h3.run(`systemctl disable --quiet ${job}.timer && sync`);
    await h3.stop();
    const revoked = await leavesSteps(t, admin, 'cert', 'revoke', 'eve', '--yes');
    t.regex(revoked, /work at m3 until the host fetches the list.*quorate apply/);
    t.regex(await runOk('user', 'add', 'ann', '--role', 'writer', '--yes'), /warning: m3: the revocation list/);
    const list = await listOn(h1);
    await until('the list is in the store', async () => (await stored()) === list);
    await root('del', '--prefix', '/');
    t.is(await stored(), list);
    for (const damage of [
      ['del', '--prefix', ''],
      ['put', listKey, 'forged'],
    ]) {
      await root(...damage);
      await h1.run(`systemctl start ${job}; systemctl start ${job}`);
      t.deepEqual([await stored(), await listOn(h1)], [list, list]);
    }

    await h3.boot();
    await until('m3 accepts the revoked certificate', async () => (await eve('put', '/app/a', '1')) === 'OK');
    const kit = { ...kitIn(join(dir, 'users/eve'), 'eve'), endpoints: [`https://${h3.address}:2379`] };
    const watched = startProgram(t, booted.admin('etcdctl', ...connectionFlags(kit), 'watch', '/app/w').flat());
    const isWatching = async (value: string): Promise<boolean> => {
      await root('put', '/app/w', value);
      return until(value, () => watched().includes(value), 3000).catch(() => false);
    };
    await until('the watch is open', () => isWatching('before'));
    t.regex((await quorate('doctor', '--json')).stdout, /"revocation-not-enforced"/);
    const process = () => h3.run(`systemctl show -P InvocationID ${serviceName({ engine })}`);
    const running = await process();
    await h3.run(`systemctl enable --quiet --now ${job}.timer`);
    await until('m3 has the list', async () => (await listOn(h3)) === list, 120_000);
    await until('m3 rejects the certificate', async () => (await eve('put', '/app/a', '2')) === 'refused');
    t.is(await process(), running);
    t.notRegex((await quorate('doctor', '--json')).stdout, /host-outdated|revocation-not-enforced/);

    const planned = await quorate('plan', '--json');
    const subjects = JSON.parse(planned.stdout).changes.map(({ subject }: { subject: string }) => subject);
    t.deepEqual(subjects, engine === 'etcd' ? ['connections of eve'] : []);
    t.is(await isWatching('fetched'), engine === 'etcd');
    await runOk('apply', '--yes');
    t.false(await isWatching('applied'));
    t.is(await listOn(h3), list);
    await runOk('plan');
  });
