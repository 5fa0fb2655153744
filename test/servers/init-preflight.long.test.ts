import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { acceptEtcd } from '../support/flawed-etcd.ts';
import { adminIn, programOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { refused } from './site.ts';

onServers.serial('init and its dry run refuse a host that can run etcd, but not its backups', async (t) => {
  const network = await bootServers(t, 1);
  const [host] = network.servers;
  await writeFile(join(host.disk, 'usr/local/bin/getconf'), '#!/bin/sh\necho glibc 2.17\n', { mode: 0o755 });
  const admin = await adminIn(t, network);
  const init = ['init', 'h1', '--engine', 'etcd', ...programOf('etcd'), ...acceptEtcd(), '--yes'];
  for (const options of [['--dry-run'], []]) {
    const failure = await refused(t, admin, ...init, ...options);
    t.regex(failure, /it has glibc 2\.17, and the release for backups.*--set upkeep\.onHosts=false/s);
    t.notRegex(failure, /ok +preflight/);
    t.deepEqual(await readdir(admin.dir), []);
  }
  t.regex(await admin.runOk(...init, '--dry-run', '--set', 'upkeep.onHosts=false'), /ok +preflight/);
});
