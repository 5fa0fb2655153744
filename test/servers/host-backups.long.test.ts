import { existsSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { testEngine } from '../support/engines.ts';
import { bootInstalledServers } from './installed.ts';
import { programOf } from './quorate.ts';
import { onServers } from './servers.ts';
import { clientOf, folderWithPlan, refused } from './site.ts';

const engine = testEngine();

onServers.serial(`${engine}: a host's backups are listed, restored by name, and preferred to older ones`, async (t) => {
  const booted = await bootInstalledServers(t, 1);
  const [host] = booted.servers;
  const admin = await folderWithPlan(t, booted, { engine });
  const { dir, runOk, quorate } = admin;
  await appendFile(join(dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
  await runOk('apply', '--live', '--yes', ...programOf(engine));
  await host.run('systemctl stop quorate-upkeep.timer quorate-upkeep.service');
  const app = await clientOf(t, booted, admin, 'app');
  t.regex(await runOk('status'), /exist only on the hosts/);
  await runOk('upkeep');
  t.notRegex(await runOk('status'), /exist only on the hosts/);

  // As if the host's last backup were a day old.
  await host.run('rm -f /var/backups/quorate/*.db /var/lib/quorate-upkeep/state.json');
  await runOk('kv', 'del', '/quorate/upkeep/', '--prefix', '--as', 'root');
  t.is(await app('put', '/app/recent', 'kept'), 'OK');
  // The timer fires while the member restarts.
  const unit = engine === 'etcd' ? 'etcd' : 'quorate';
  await host.run(`systemctl stop ${unit}`);
  await Promise.all([
    host.run('systemctl start quorate-upkeep.service'),
    host.run(`sleep 10; systemctl start ${unit}`),
  ]);
  const [onHost, inDir] = JSON.parse((await quorate('snapshot', 'list', '--json')).stdout).backups;
  t.is(onHost.name, `m1:${(await host.run('ls /var/backups/quorate')).trim()}`);
  t.true(onHost.revision > inDir.revision);

  t.is(await app('del', '/app/recent'), '1');
  await runOk('snapshot', 'restore', onHost.name, '--prefix', '/app/', '--yes');
  t.is(await app('get', '/app/recent'), '/app/recent\nkept');
  t.regex(await refused(t, admin, 'snapshot', 'restore', 'm1:demo-20200101T000000Z.db'), /there is no backup/);

  const data = (await host.run('. /etc/quorate/member.env && echo "$ETCD_DATA_DIR"')).trim();
  await host.run(`systemctl stop ${unit} && mount -t tmpfs -o size=8g small ${data}`);
  const recovery = await runOk('recover', '--yes');
  t.true(recovery.includes(onHost.name), recovery);
  t.is(await app('get', '/app/recent'), '/app/recent\nkept');
  t.false(existsSync(join(dir, 'run/fetched')));
  t.regex((await quorate('status')).stdout, /last good backup: none since the restore/);

  await host.run(`mount -o remount,size=450m ${data}`);
  t.regex(await runOk('recover'), /m1: only [\d.]+ MB are free/);
  await host.run('systemctl start quorate-upkeep.service || true');
  t.regex(await runOk('status'), /m1: .*only [\d.]+ MB are free/);

  await host.stop();
  t.regex(await refused(t, admin, 'snapshot', 'list'), /the list lacks the backups of m1/);
  await host.boot();
  t.regex(await runOk('deploy', '--remove', '--data', '--yes'), /backups .* still in \/var\/backups\/quorate/);
});
