import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { etcdPath } from '../support/required-tools.ts';
import { bootServers, onServers } from './servers.ts';
import { installQuorate } from './workstation.ts';

onServers.test("etcd starts once doctor's hints about its user's permissions are followed", async (t) => {
  const booted = await bootServers(t, 1);
  const [host] = booted.servers;
  await Promise.all([installQuorate(booted, host), copyFile(etcdPath, join(host.disk, 'usr/local/bin/etcd'))]);
  await host.run(
    'useradd store && mkdir -m 700 /srv/data && quorate cert issue server localhost 127.0.0.1 --out /home/tls',
  );
  const unit = '/etc/systemd/system/store.service';
  const check = async (line: string) => {
    await writeFile(
      join(host.disk, unit),
      `[Service]
Type=notify
User=store
${line}
ExecStart=etcd --data-dir=/srv/data --cert-file=/home/tls/localhost.crt --key-file=/home/tls/localhost.key \\
  --listen-client-urls=https://127.0.0.1:2379 --advertise-client-urls=https://127.0.0.1:2379
`,
    );
    await host.run('systemctl daemon-reload; systemctl restart store || true');
    // The unit can be active for a moment before etcd fails, so only a response counts.
    const response = await host.run('curl -sk --max-time 30 https://127.0.0.1:2379/version || true');
    const report = await host.run(`quorate doctor ${unit} 2>&1 || true`);
    t.is(report.includes('accepts these settings'), response.includes('etcdserver'), report);
    return report;
  };
  const report = await check('');
  t.regex(report, /User=store can't read \/home\/tls\/localhost\.key/);
  t.regex(report, /User=store can't write to \/srv\/data/);
  for (const [command] of report.matchAll(/sudo .*/g)) await host.run(command);
  t.regex(await check(''), /accepts these settings/);
  t.regex(await check('ProtectHome=yes'), /ProtectHome= hides/);
});
