import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { testEngine } from '../support/engines.ts';
import { isAllowed } from '../support/etcdctl.ts';
import { temporaryFolder } from '../support/folders.ts';
import { certificateAt, type KitCopy, kitIn } from '../support/kit-copies.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { adminOf, programOf } from './quorate.ts';
import { onServers } from './servers.ts';

const engine = testEngine();

onServers.test(
  `copies of kits work throughout a rotation with new keys, also with a host down: ${engine}`,
  async (t) => {
    const { servers, ...machines } = await bootInstalledServers(t, 3);
    const { dir, quorate, runOk } = await adminOf(t, { servers, ...machines }, engine);
    const copyKit = async (user: string): Promise<KitCopy> => {
      const folder = temporaryFolder(t);
      await cp(join(dir, 'users', user), folder, { recursive: true });
      return kitIn(folder, user);
    };
    /** The number of members through which etcdctl can write. */
    const writable = async (kit: KitCopy): Promise<number> => {
      const puts = servers.map(({ address }) =>
        isAllowed({ ...kit, endpoints: [`https://${address}:2379`], on: machines.admin }, 'put', '/app/key', 'value'),
      );
      return (await Promise.all(puts)).filter(Boolean).length;
    };
    await runOk('deploy', '--yes', ...programOf(engine));
    const [oldApp, oldRoot] = [await copyKit('app'), await copyKit('root')];

    // Added to a rotation under way, --new-keys gives the included store three revocation lists.
    if (engine === 'included') await runOk('cert', 'rotate-ca');
    await runOk('cert', 'rotate-ca', '--new-keys');
    const [newRoot, newApp] = [await copyKit('root'), await copyKit('app')];
    t.deepEqual(await Promise.all([oldApp, newRoot, newApp].map(writable)), [3, 3, 3]);
    await runOk('cert', 'revoke', certificateAt(newApp.cert).serialNumber, '--yes');
    t.is(await writable(newApp), 0);

    await servers[2].stop();
    // Since that revocation, app has only certificates of the old CA, so locking it out needs --yes.
    t.is((await quorate('cert', 'rotate-ca', '--finish', '--yes')).code, 1);
    await servers[2].boot();
    await until('all members accept the old kit', async () => (await writable(oldApp).catch(() => 0)) === 3);

    await runOk('cert', 'rotate-ca', '--finish', '--yes');
    t.deepEqual(await Promise.all([newRoot, oldRoot, newApp].map(writable)), [3, 0, 0]);
  },
);
