// A member may start or exit while a command works on its host, as after a reboot.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { shared } from '../support/shared-fixture.ts';
import { bootInstalledServers } from './installed.ts';
import { adminAt, programOf, withCommandHost } from './quorate.ts';
import { onServers } from './servers.ts';
import { clientOf, folderWithPlan } from './site.ts';

const engine = testEngine();
const unit = serviceName({ engine });

/** Replaces tar for one call. A host unpacks new files with it, so the member starts just before they are installed. */
const tarThatStartsMember = `#!/bin/sh
rm /usr/local/bin/tar
systemctl start ${unit}
exec /bin/tar "$@"
`;

/** Replaces systemctl until it has stopped the member, just before the member's state is read. */
const systemctlThatStopsMember = `#!/bin/sh
if [ "$*" = 'is-active ${unit}' ]; then rm "$0"; /usr/bin/systemctl stop ${unit}; fi
exec /usr/bin/systemctl "$@"
`;

const siteOf = shared(async (t) => {
  const network = withCommandHost(t, await bootInstalledServers(t, 1));
  const admin = await folderWithPlan(t, network, { engine });
  await admin.runOk('deploy', '--yes', ...programOf(engine));
  return { network, host: network.servers[0], dir: admin.dir };
});

onServers.serial(`a member that starts during a deployment gets the new settings: ${engine}`, async (t) => {
  const { network, host, dir } = await siteOf(t);
  const admin = adminAt(t, network, dir);
  await host.run(`sed -i '$ a ETCD_MAX_TXN_OPS=7' /etc/quorate/member.env; systemctl stop ${unit}`);
  await writeFile(join(host.disk, 'usr/local/bin/tar'), tarThatStartsMember, { mode: 0o755 });

  await admin.runOk('deploy', '--yes');

  t.is(await host.run('command -v tar'), '/usr/bin/tar\n');
  const environment = await host.run(`tr '\\0' '\\n' </proc/$(systemctl show -P MainPID ${unit})/environ`);
  t.regex(environment, /^ETCD_NAME=m1$/m);
  t.notRegex(environment, /ETCD_MAX_TXN_OPS/);
  const app = await clientOf(t, network, admin, 'app');
  t.is(await app('put', '/app/a', 'b'), 'OK');
});

onServers.serial(
  `a member that exits while its host is inspected is not taken for another program: ${engine}`,
  async (t) => {
    const { network, host, dir } = await siteOf(t);
    const admin = adminAt(t, network, dir);
    await writeFile(join(host.disk, 'usr/local/sbin/systemctl'), systemctlThatStopsMember, { mode: 0o755 });

    t.regex(await admin.runOk('deploy', '--yes', '--verbose'), /^\d\. m1: .*start/m);

    await admin.runOk('status');
  },
);
