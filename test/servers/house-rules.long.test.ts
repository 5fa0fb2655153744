import { appendFile, copyFile, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { serviceName } from '../../wizard/plan/plan.ts';
import { engineNames } from '../../wizard/plan/values.ts';
import { kitIn, runEtcdctl } from '../support/etcdctl.ts';
import { commandsUnder } from '../support/markdown.ts';
import { until } from '../support/wait.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, folderWithPlan, refused, stateOf } from './site.ts';

/** Between them, the engines cover a named and a primary group, and both kinds of data folder. */
const setups = {
  etcd: { fields: 'systemd: { Service: { User: svc-etcd } }', group: 'users', data: '/var/lib/etcd' },
  included: {
    fields: 'dataDir: /srv/store, systemd: { Service: { User: svc-etcd, Group: staff } }',
    group: 'staff',
    data: '/srv/store',
  },
} as const;

for (const engine of engineNames)
  onServers.serial(`a cluster keeps its account, wildcard name and organization for life: ${engine}`, async (t) => {
    const network = withCommandHost(t, await bootServers(t, 2));
    const [host] = network.servers;
    const { fields, group, data } = setups[engine];
    const unit = serviceName({ engine });
    const ports = ", addresses: ['*.etcd.example.org']";
    const admin = await folderWithPlan(t, network, { engine, run: `systemd, ${fields}`, ports });
    const planFile = join(admin.dir, 'quorate.yaml');
    await appendFile(planFile, 'pki: { organization: Acme Ltd, nameConstraints: true }\nupkeep: { onHosts: true }\n');
    await appendFile(join(dirname(network.sshConfig), 'hosts'), `${host.address} a.etcd.example.org\n`);
    // The second host lacks the account.
    await host.run('useradd --system --gid users svc-etcd && useradd --gid users --groups staff neighbour');
    const readAccounts = (): Promise<string> => host.run('cat /etc/passwd /etc/group');
    const accounts = await readAccounts();

    await admin.runOk('deploy', '--yes', ...programOf(engine));
    const app = await clientOf(t, network, admin, 'app');
    t.is(await app('put', '/app/a', 'saved'), 'OK');
    const assertRules = async (): Promise<void> => {
      const kit = kitIn(join(admin.dir, 'users/app'), 'app');
      const byWildcard = { ...kit, endpoints: ['https://a.etcd.example.org:2379'], on: network.admin };
      await until('etcdctl reads the key', async () =>
        /saved/.test((await runEtcdctl(byWildcard, 'get', '/app/a')).stdout),
      );
      for (const each of network.servers)
        t.is(await each.run(`ps -o user= $(systemctl show -P MainPID ${unit})`), 'svc-etcd\n');
      t.is(await host.run(`find ${data} -printf '%u:%g\\n' | sort -u`), `svc-etcd:${group}\n`);
      await t.throwsAsync(host.run('sudo -u neighbour cat /run/quorate/server.key'), { message: /Permission denied/ });
      for (const name of ['ca', 'server', 'peer']) {
        const text = await host.run(`openssl x509 -noout -text -in /run/quorate/${name}.crt`);
        t.regex(text, /Subject: O ?= ?Acme Ltd, CN/);
        t.is(text.includes('DNS:*.etcd.example.org'), name === 'server');
      }
    };
    await assertRules();
    await host.run(`systemd-analyze security --threshold=16 ${unit}`);

    await copyFile('/usr/bin/etcdctl', join(host.disk, 'usr/bin/etcdctl'));
    const [healthCheck = ''] = commandsUnder(await readFile('docs/reference/hosts.md', 'utf8'), 'What is on a host');
    t.regex(await host.run(`exec 2>&1; ${healthCheck}`), /is healthy/);

    const readServed = (): Promise<string> =>
      host.run('openssl s_client -connect 127.0.0.1:2379 </dev/null 2>/dev/null | openssl x509 -noout -serial');
    const served = await readServed();
    await admin.runOk('cert', 'renew', '--all', '--yes');
    await until('m1 serves its new certificate', async () => (await readServed()) !== served);

    await host.run('systemctl start quorate-upkeep.service && ls /var/backups/quorate/*.db');
    const snapshot = join(admin.dir, 'saved.db');
    await admin.runOk('snapshot', 'save', snapshot);
    t.is(await app('put', '/app/a', 'later'), 'OK');
    await admin.runOk('snapshot', 'restore', snapshot, '--yes');
    await host.stop();
    await host.boot();
    await assertRules();
    await admin.runOk('plan', '--live');

    const plan = await readFile(planFile, 'utf8');
    const state = await stateOf(host);
    await writeFile(planFile, plan.replace('svc-etcd', 'other'));
    for (const words of [['apply'], ['apply', '--live'], ['deploy']])
      t.regex(await refused(t, admin, ...words, '--yes'), /installed with the account svc-etcd/);
    t.is(await stateOf(host), state);
    await writeFile(planFile, plan);
    await admin.runOk('deploy', '--remove', '--yes');
    t.is(await readAccounts(), accounts);

    // The way that the refusal names.
    await writeFile(planFile, plan.replace('svc-etcd', 'other'));
    await admin.runOk('deploy', '--yes', ...programOf(engine));
    t.is(await app('get', '/app/a'), '/app/a\nsaved');
  });
