// Units that were copied without an installer protect the data and the permissions too.

import { join } from 'node:path';
import { execute } from '../support/programs.ts';
import { until } from '../support/wait.ts';
import { type Admin, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers, type Server } from './servers.ts';
import { clientOf, copyInstaller, folderWithPlan } from './site.ts';

async function copyFiles({ dir }: Admin, host: Server): Promise<void> {
  await execute('cp', ['-a', join(dir, 'members/m1/etc'), host.disk]);
  await execute('sh', ['-c', 'cp "$(command -v etcd)" "$0"', join(host.disk, 'usr/local/bin/etcd')]);
  await host.run('systemctl daemon-reload && systemctl enable etcd');
}

const startFails = (host: Server): Promise<string> =>
  host.run('! systemctl start etcd && systemctl stop etcd && journalctl --sync && journalctl -u etcd');

const planOptions = { engine: 'etcd', run: 'systemd, filesOnly: true' } as const;

onServers.serial('a member from copied files does not start without its data', async (t) => {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, planOptions);
  await admin.runOk('apply');
  await copyFiles(admin, host);
  await host.run('systemctl start etcd');
  await admin.runOk('bootstrap', '--yes');
  const app = await clientOf(t, network, admin, 'app');
  t.is(await app('put', '/app/a', 'kept'), 'OK');

  await host.run('systemctl stop etcd && mv /var/lib/etcd /var/lib/away');
  t.regex(await startFails(host), /the data of this member is missing/);
  await host.run('rmdir /var/lib/etcd; mv -T /var/lib/away /var/lib/etcd && systemctl start etcd');
  await until('the key is back', async () => (await app('get', '/app/a', '--print-value-only')) === 'kept');
});

onServers.serial('after installers were written, copied files start no etcd without auth', async (t) => {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, planOptions);
  await copyInstaller(admin, host, 'install.sh', ...programOf('etcd'));
  await copyFiles(admin, host);
  t.regex(await startFails(host), /would start a new cluster without auth/);

  await host.run('sh install.sh --uninstall && sh install.sh');
  const app = await clientOf(t, network, admin, 'app');
  t.deepEqual([await app('put', '/app/a', '1'), await app('put', '/other', '1')], ['OK', 'refused']);
});
