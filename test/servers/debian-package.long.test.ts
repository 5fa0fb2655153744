import { appendFile, cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { endsBroken } from '../support/final-checks/index.ts';
import { programOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { copyInstaller, folderWithPlan, refused } from './site.ts';

const purgeScript = '/var/lib/dpkg/info/etcd-server.postrm';
const warning = /purging the host's package etcd-server would delete the member's data in \/var\/lib\/etcd/;

onServers.test("the folder that a purge of Debian's package deletes is used only if the plan names it", async (t) => {
  endsBroken(t, "the purge deletes the member's data");
  const network = await bootServers(t, 1);
  const [host] = network.servers;
  await cp(purgeScript, join(host.disk, purgeScript));
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  await appendFile(join(admin.dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
  t.regex(await refused(t, admin, 'deploy', '--yes', ...programOf('etcd')), warning);
  await copyInstaller(admin, host, 'install.sh', ...programOf('etcd'));
  await t.throwsAsync(host.run('sh install.sh'), { message: warning });
  await host.run('test ! -e /etc/quorate');

  const plan = join(admin.dir, 'quorate.yaml');
  await writeFile(plan, (await readFile(plan, 'utf8')).replace('run: systemd', '$&, dataDir: /var/lib/etcd'));
  t.regex(await admin.runOk('deploy', '--yes', ...programOf('etcd')), warning);
  t.regex((await admin.quorate('doctor')).stdout, warning);
  await copyInstaller(admin, host, 'install.sh');
  for (const line of ['sh install.sh --dry-run', 'quorate doctor', 'quorate doctor /etc/systemd/system/etcd.service'])
    t.regex(await host.run(`${line} 2>&1 || true`), warning, line);

  await host.run(`sh ${purgeScript} purge && test ! -e /var/lib/etcd`);
});
