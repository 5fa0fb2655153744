// Hosts that earlier releases have deployed: test/stored/README.md.

import { join } from 'node:path';
import { archiveOf } from '../stored/site.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { adminAt, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';

for (const release of ['0.1.0', '0.2.0', '0.5.0', '0.8.0', '0.10.0'])
  onServers.serial(`a host of ${release} is upgraded, and keeps its data`, async (t) => {
    const folder = temporaryFolder(t);
    const network = withCommandHost(t, await bootServers(t, 1));
    const [host] = network.servers;
    await execute('tar', ['-xpzf', archiveOf(`${release}-host`), '-C', folder]);
    await execute('mv', [join(folder, 'host.tar'), join(host.disk, 'root')]);
    await host.run('useradd --system quorate && tar -xpf host.tar -C / && systemctl daemon-reload');
    const admin = adminAt(t, network, join(folder, 'quorate'));

    const applied = await admin.runOk('apply', '--live', '--yes');
    const { stdout, stderr } = await admin.quorate('kv', 'get', '/saved');
    t.is(stdout, `/saved\n${release}\n`, applied + stderr);
    t.regex(await admin.runOk('deploy'), /: up to date\n/);
  });
