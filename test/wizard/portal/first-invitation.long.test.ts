import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { parse } from 'yaml';
import { appliedCluster } from '../../support/local-cluster.ts';
import { freePorts } from '../../support/ports.ts';
import { main } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { answer, choose, openPane } from '../../support/tmux.ts';
import { eventually } from '../../support/wait.ts';
import { runOk } from './kits.ts';

requires('tmux', 'etcdctl', 'curl', 'prometheus').test(
  'an invitation starts the portal, which is monitored, and stops with the members',
  async (t) => {
    const cluster = await appliedCluster(t, { count: 1 });
    const [port, prometheusPort] = await freePorts(2);
    cluster.writePlan((text) => `${text}portal: { host: 127.0.0.1, port: ${port} }\n`);
    await runOk(t, cluster, 'apply');
    await runOk(t, cluster, 'up', '--detach');

    const script = await cluster.run(['invite', 'bob', '--role', 'writer']);
    t.regex(script.stderr, /^warning: links do not work yet.*quorate portal --detach/m);
    t.regex(script.stdout, /^https:\S+\n$/);
    t.regex(await runOk(t, cluster, 'status'), /warning: the portal: it does not respond/);
    const doctor = await cluster.run(['doctor', '--json']);
    const warnings: { code: string; advisory?: true }[] = JSON.parse(doctor.stdout).found.filter(
      ({ severity }: { severity: string }) => severity === 'warning',
    );
    t.true(warnings.some(({ code, advisory }) => code === 'portal-down' && advisory));
    // A busy machine may add warnings of its own.
    t.is(doctor.code, warnings.length === 1 ? 0 : 2, doctor.stdout);
    t.notRegex(await runOk(t, cluster, 'user', 'remove', 'app', '--yes'), /portal/);

    const other = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
    await once(other, 'listening');
    const refused = await cluster.run(['portal', '--detach']).finally(() => other.close());
    t.is(refused.code, 1);
    t.regex(refused.stderr, /the portal did not start: port \d+ is in use\nhint: .*portal\.port/);

    const pane = openPane(t, `'${process.execPath}' '${main}' invite ann --dir '${cluster.dir}'`, {
      columns: 80,
      rows: 24,
    });
    await choose(pane, 'What may ann do', 'read and write');
    await pane.shows(/Key prefix/);
    answer(pane, '/typo/');
    await pane.shows(/\? Another permission/);
    pane.press('Escape');
    await pane.shows(/\? Key prefix/);
    answer(pane, '/app/');
    await choose(pane, 'Another permission', 'no');
    await pane.shows(/\? End date/);
    answer(pane, '30d');
    await pane.shows(/\? Run it/);
    pane.press('Enter');
    // The offer needs a network address.
    if (/\? Restart it/.test(await pane.shows(/\? Restart it|this\s+machine\?/))) answer(pane, 'n');
    await pane.shows(/this\s+machine\?/);
    pane.press('Enter');
    const [, link = '', CODE] =
      /Send this to ann.*with it\.\s+(https:\S+\/join\/\S+).*by phone\s+(\S+)/s.exec(
        await pane.shows(/ended with 0/),
      ) ?? [];
    const kit = cluster.at('../ann');
    const page = execFileSync('curl', ['-sk', link], { encoding: 'utf8' });
    t.true(page.includes(`quorate join '${link}'`) && page.includes('/script | sh'), page);
    execFileSync(process.execPath, [main, 'join', link, '--code-env', 'CODE', '--out', kit], {
      env: { CODE },
      stdio: 'pipe',
    });
    t.is(execFileSync('sh', ['-c', `. '${kit}/ann.env' && etcdctl put /app/x 1`], { encoding: 'utf8' }), 'OK\n');
    t.is(readdirSync(cluster.at('portal-state/issued')).length, 1, 'the journal is in DIR');

    const folder = cluster.at('../prometheus');
    await runOk(t, cluster, 'monitoring', folder);
    const configuration = parse(readFileSync(`${folder}/prometheus.yml`, 'utf8').replaceAll('15s', '1s'));
    writeFileSync(
      `${folder}/prometheus.yml`,
      JSON.stringify({ ...configuration, scrape_configs: configuration.scrape_configs.slice(-1) }),
    );
    const flags = [
      '--config.file=prometheus.yml',
      '--storage.tsdb.path=data',
      `--web.listen-address=127.0.0.1:${prometheusPort}`,
    ];
    const prometheus = spawn('prometheus', flags, { cwd: folder, stdio: 'ignore' });
    t.teardown(() => void prometheus.kill('SIGKILL'));
    const scraped = (health: string) =>
      eventually(`Prometheus sees that the portal is ${health}`, async () => {
        const targets = await fetch(`http://127.0.0.1:${prometheusPort}/api/v1/targets`).then(
          (response) => response.text(),
          () => '',
        );
        return targets.includes(`"health":"${health}"`) || undefined;
      });
    await scraped('up');
    t.regex(await runOk(t, cluster, 'down'), /stopped the portal/);
    await scraped('down');
    await runOk(t, cluster, 'up', '--detach');
    t.like(JSON.parse((await cluster.run(['status', '--json'])).stdout), { portal: { running: true } });
    // bob never joined.
    t.regex((await cluster.run(['cert', 'rotate-ca'])).stderr, /invited users have to renew .*: ann$/m);
  },
);
