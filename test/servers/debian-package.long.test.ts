import { appendFile, cp } from 'node:fs/promises';
import { join } from 'node:path';
import { endsBroken } from '../support/final-checks/index.js';
import { programOf } from './quorate.js';
import { bootServers, onServers } from './servers.js';
import { copyInstaller, folderWithPlan } from './site.js';

const purgeScript = '/var/lib/dpkg/info/etcd-server.postrm';
const warning = /purging the host's package etcd-server would delete the member's data in \/var\/lib\/etcd/;

onServers.test("deploy, installers and doctor warn that purging Debian's package deletes the data", async (t) => {
  endsBroken(t, "the purge deletes the member's data");
  const network = await bootServers(t, 1);
  const [host] = network.servers;
  await cp(purgeScript, join(host.disk, purgeScript));
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  await appendFile(join(admin.dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
  t.regex(await admin.runOk('deploy', '--yes', ...programOf('etcd')), warning);
  t.regex((await admin.quorate('doctor')).stdout, warning);
  await copyInstaller(admin, host, 'install.sh');
  for (const line of ['sh install.sh --dry-run', 'quorate doctor', 'quorate doctor /etc/systemd/system/etcd.service'])
    t.regex(await host.run(`${line} 2>&1 || true`), warning, line);

  await host.run(`sh ${purgeScript} purge && test ! -e /var/lib/etcd`);
});
