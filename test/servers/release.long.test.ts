import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { temporaryFolder } from '../support/folders.ts';
import { releasedMain } from '../support/released.ts';
import { etcdPath } from '../support/required-tools.ts';
import { adminAt, programOf } from './quorate.ts';
import { bootServers, onServers, type Server } from './servers.ts';
import { clientOf, copyInstaller, folderWithPlan, refused } from './site.ts';

const engine = testEngine();

const missingLibrary = 'echo "libatomic.so.1: cannot open shared object file" >&2; exit 127';
const crashesAsMember = '[ "$1" = --version ] || { echo "cannot serve" >&2; exit 1; }';

onServers.test(`a release that fails on a host is not switched to, or is rolled back: ${engine}`, async (t) => {
  const unit = serviceName({ engine });
  // The order of members does not depend on the engine, and etcd is quicker to upload.
  const network = await (engine === 'etcd' ? bootServers(t, 3) : bootServers(t, 1));
  const [h1] = network.servers;
  const admin = await folderWithPlan(t, network, { engine });
  await adminAt(t, network, admin.dir, await releasedMain()).runOk('deploy', '--yes', ...programOf(engine));
  const app = await clientOf(t, network, admin, 'app');

  const otherEtcd = join(temporaryFolder(t), 'etcd');
  await writeFile(otherEtcd, Buffer.concat([await readFile(etcdPath), Buffer.from('another build')]));
  const next = engine === 'etcd' ? ['--etcd', otherEtcd] : [];
  await copyInstaller(admin, h1, 'install.sh', ...next);
  const home = (await h1.run(`grep -a -m1 '^release /opt/' install.sh | cut -d' ' -f2`)).trim();
  /** Deploy uploads no release that is there already, so this is how it behaves on that host. */
  const behave = async ({ disk }: Server, script: string): Promise<void> => {
    await rm(join(disk, home), { recursive: true, force: true });
    await mkdir(join(disk, home, 'bin'), { recursive: true });
    await writeFile(join(disk, home, 'bin', unit), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  };
  const onAll = (command: string) => Promise.all(network.servers.map((server) => server.run(command)));
  const links = () => onAll(`readlink /usr/local/bin/${unit}`);
  const processes = () => onAll(`systemctl show -p InvocationID ${unit}`);
  const [linksBefore, processesBefore] = [await links(), await processes()];

  await behave(h1, missingLibrary);
  t.regex(await refused(t, admin, 'deploy', '--yes', ...next), /does not run on these hosts.*\n {2}m1: libatomic/);
  await t.throwsAsync(h1.run('sh install.sh'), { message: /libatomic[\s\S]*does not run on this host/ });
  if (engine === 'included') {
    await behave(h1, 'true');
    await symlink(join(linksBefore[0] ?? '', '../node'), join(h1.disk, home, 'bin/node'));
    await writeFile(join(h1.disk, home, 'lmdb.node'), 'not a library');
    t.regex(await refused(t, admin, 'deploy', '--yes'), /does not run on these hosts.*\n {2}m1: .*lmdb\.node/);
  }
  t.deepEqual([await links(), await processes()], [linksBefore, processesBefore]);

  for (const server of network.servers) await behave(server, crashesAsMember);
  const failure = await refused(t, admin, 'deploy', '--yes', ...next);
  t.regex(failure, /cannot serve[\s\S]*m\d failed with the new release.*\s+rolled back .*; the cluster is healthy/);
  t.deepEqual(await links(), linksBefore);
  t.is((await processes()).filter((each) => !processesBefore.includes(each)).length, 1);
  await t.throwsAsync(h1.run('sh install.sh'), { message: /was restarted with its previous one/ });
  t.deepEqual(await links(), linksBefore);
  t.is(await app('--dial-timeout=30s', '--command-timeout=30s', 'put', '/app/x', '1'), 'OK');

  await onAll(`rm -r ${home}`);
  await admin.runOk('deploy', '--yes', ...next);
  for (const link of await links()) t.is(link, `${home}/bin/${unit}\n`);
  t.regex(await admin.runOk('deploy', '--dry-run', ...next), /m1 .*: up to date/);
});
