import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { quoteShell } from '#templates';
import { testEngine } from '../support/engines.ts';
import { acceptEtcd } from '../support/flawed-etcd.ts';
import { eventually } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { adminIn, programOf } from './quorate.ts';
import { onServersWith } from './servers.ts';
import { clientOf } from './site.ts';

const engine = testEngine();

interface Dashboard {
  readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[];
}

interface Rule {
  readonly name: string;
  readonly health: string;
  readonly state: string;
}

onServersWith('prometheus', 'prometheus-node-exporter').serial(
  `${engine}: without the administrator's machine, a default cluster has no alert and no empty panel`,
  async (t) => {
    const booted = await bootInstalledServers(t, 3);
    const { servers } = booted;
    const [monitor] = servers;
    for (const host of servers)
      await host.run('mkdir -p /var/lib/prometheus/node-exporter && systemd-run prometheus-node-exporter');
    const admin = await adminIn(t, booted);
    await admin.runOk(
      'init',
      'h1',
      'h2',
      'h3',
      '--engine',
      engine,
      ...programOf(engine),
      ...acceptEtcd(engine),
      '--yes',
    );
    const folder = join(monitor.disk, 'srv/prometheus');
    await admin.runOk('monitoring', folder);
    for (const host of servers) await host.run('systemctl start quorate-upkeep');
    await monitor.run(
      `cd /srv/prometheus && sed -i 's/15s/3s/' prometheus.yml && systemd-run --same-dir prometheus --config.file=prometheus.yml --storage.tsdb.path=data`,
    );
    const ask = async (path: string, query = '') => {
      const curl = `curl -sfG --retry 30 --retry-delay 1 --retry-all-errors --data-urlencode query=${quoteShell(query)}`;
      return JSON.parse(await monitor.run(`${curl} http://127.0.0.1:9090/api/v1/${path}`)).data;
    };

    const app = await clientOf(t, booted, admin, 'app');
    const { panels }: Dashboard = JSON.parse(await readFile(join(folder, 'dashboard.json'), 'utf8'));
    const queries = panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));
    t.true(queries.length > 12);
    for (const query of queries)
      await eventually(query, async () => {
        await app('put', '/app/hello', 'world');
        return (await ask('query', query)).result[0] ?? delay(1000);
      });

    // A pending alert counts too: it would fire later.
    const activeRules = async (): Promise<readonly string[]> => {
      const rules: readonly Rule[] = (await ask('rules')).groups.flatMap((group: { rules: Rule[] }) => group.rules);
      t.true(rules.length > 10);
      return rules.filter(({ health, state }) => health !== 'ok' || state !== 'inactive').map(({ name }) => name);
    };
    for (let tries = 0; tries < 45 && (await activeRules()).length > 0; tries += 1) await delay(2000);
    t.deepEqual(await activeRules(), []);
  },
);
