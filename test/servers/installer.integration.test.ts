import { join } from 'node:path';
import { installAsPredicted } from './dry-run.js';
import { programOf, withCommandHost } from './quorate.js';
import { bootServers, onServers } from './servers.js';
import { copyInstaller, copyOf, folderWithPlan } from './site.js';

onServers.test('installers continue from an older or a new folder only on request', async (t) => {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  await copyInstaller(admin, host, 'install.sh', ...programOf('etcd'));
  await installAsPredicted(t, host);
  const old = await copyOf(t, network, admin);
  const revocation = await admin.quorate('cert', 'revoke', 'eve', '--yes');
  t.is(revocation.code, 1);
  t.regex(revocation.stderr, /the revoked certificate of eve still works at m1/);
  t.regex(await admin.done('status'), /the revoked certificate of eve still works at m1/);
  await copyInstaller(admin, host, 'install.sh');
  await host.run('sh install.sh');
  t.notRegex(await admin.done('status'), /revoked certificate/);

  const list = join(host.disk, 'etc/quorate-crl/ca.crl.der');
  t.regex(await old.done('deploy', '--recover', '--crl', list, '--yes'), /imported 1 revocation/);
  await copyInstaller(old, host, 'install.sh');
  await t.throwsAsync(host.run('sh install.sh'), { message: /deployed from a newer copy/ });
  await host.run('sh install.sh --recover');

  await copyInstaller(await folderWithPlan(t, network, { engine: 'etcd' }), host, 'fresh.sh');
  await host.run('sh fresh.sh --replace-ca && sh fresh.sh --uninstall');
  await t.throwsAsync(host.run('sh install.sh --uninstall --data'), { message: /trusts another CA/ });
  t.is(await host.run('ls /var/lib/etcd'), 'member\n');
  await host.run('sh fresh.sh --uninstall --data && test ! -e /var/lib/etcd');
});
