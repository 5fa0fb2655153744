import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../certificates.js';
import { releasedMain } from '../interop/released.js';
import { adminAt, adminOf, programOf } from './quorate.js';
import { bootServers, onServers } from './servers.js';
import { underLoad } from './under-load.js';

for (const engine of ['included', 'etcd'] as const)
  onServers.serial(`a cluster that c15eedb deployed is taken over under load: ${engine}`, async (t) => {
    t.timeout(900_000);
    const booted = await bootServers(t, 3);
    const [h1] = booted.servers;
    const { dir, done, quorate } = await adminOf(t, booted, engine);
    const previous = adminAt(t, booted, dir, await releasedMain('c15eedb'));
    const kit = join(await temporaryFolder(t), 'bob');
    const hasPortal = engine === 'included';
    await previous.done('deploy', '--yes', ...programOf(engine));
    if (hasPortal) {
      const { stdout } = await previous.quorate('invite', 'bob', '--role', 'writer', '--yes', '--json');
      const { link, code } = JSON.parse(stdout);
      await previous.done('deploy', '--yes');
      process.env.CODE = code;
      await previous.done('join', link, '--code-env', 'CODE', '--out', kit);
    }
    await previous.done('upkeep');
    const release = () => h1.run(`readlink /usr/local/bin/${hasPortal ? 'quorate' : 'etcd'}`);
    const before = await release();

    await underLoad(t, booted, dir, async () => {
      // What the timer runs on the night after Quorate was updated.
      await done('upkeep');
      await done('cert', 'renew', '--all', '--yes');
      t.is(await release(), before);
      await done('deploy', '--yes');
    });
    t.is((await release()) !== before, hasPortal);
    await rm(join(dir, 'run'), { recursive: true });
    t.regex(await done('deploy'), /m1 \(10\.78\.0\.11\): up to date\n/);
    t.regex((await quorate('upkeep', '--status')).stdout, /backup/);
    t.is(await h1.run('systemctl show --value -p NRestarts quorate etcd | grep -vx -e 0 -e "" || true'), '');
    if (hasPortal) await done('user', 'renew', kit);
  });
