// A DIR, portal and store that a release has filled with every kind of user continue with this build.

import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { kitFolderName } from '../../../wizard/operations/portal/kit-name.js';
import { engineOfRow } from '../../support/engines.js';
import { etcdctlAs } from '../../support/etcdctl.js';
import { execute } from '../../support/programs.js';
import { main } from '../../support/quorate.js';
import { releasedMain } from '../../support/released.js';
import { requires } from '../../support/required-tools.js';
import { shell } from '../../support/shell.js';
import { eventually } from '../../support/wait.js';
import { runReleased } from './earlier-release.js';
import { canRenew, joinWith, jsonOf, type Kit, runOk, signedIn, snapshotOf, untilRenewed, writes } from './kits.js';
import { runningPortal } from './portal.js';
import { runningProvider } from './provider.js';

for (const [row, release] of (['0.2.0', '0.3.0'] as const).entries()) {
  const engine = engineOfRow(row);
  requires('etcd', 'etcdctl', 'curl', 'openssl').serial(
    `${engine}: users of ${release} keep their access and their history`,
    async (t) => {
      const released = await releasedMain(release);
      const { directory, signIn } = await runningProvider(t, false);
      const portal = await runningPortal(t, {
        engine,
        signIn,
        program: released,
        prepare: () => ({ requests: { roles: ['writer'] } }),
      });
      const { cluster, url } = portal;
      const old = async (line: string): Promise<string> =>
        (await execute(process.execPath, [released, ...line.split(' '), '--dir', cluster.dir])).stdout;
      const invited = async (line: string): Promise<Kit> => {
        const { name, link, code } = JSON.parse(await old(`invite ${line} --json`));
        return { name, folder: await joinWith(t, portal, link, code) };
      };
      for (const name of ['leo', 'olga', 'tia', 'gone'])
        directory.set(name, { groups: [name === 'tia' ? 'dev' : 'ops'] });
      const [leo, tia, gone] = [
        await signedIn(t, portal, 'leo'),
        await signedIn(t, portal, 'tia'),
        await signedIn(t, portal, 'gone'),
      ];
      await signedIn(t, portal, 'olga');
      const sharesNames = release === '0.2.0';
      if (sharesNames) await invited('olga --role writer');
      directory.delete('gone');
      t.false(await canRenew(gone));
      await shell(`openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 | openssl pkey -pubout |
      curl -sk --data-urlencode key@- -d name=bob -d role=writer -d reason=work ${url}/request`);
      for (const line of [
        'user approve bob --until 30d --yes',
        'user add dan --role root --password',
        'user add eve --role writer',
        'user grant eve root --until 30d',
        'user remove dan --yes',
      ])
        await old(line);
      const kits = [leo, tia, await invited('ann --role writer --until 30d'), await invited('bob')];
      const root = etcdctlAs(cluster, 'root');
      await root('user', 'add', 'other', '--no-password');
      await root('user', 'grant-role', 'other', 'writer');
      await old('apply');
      const access = async () =>
        Promise.all(
          (await root('user', 'list'))
            .trim()
            .split('\n')
            .map((name) => root('user', 'get', name)),
        );
      const [accessBefore, { grants }] = [await access(), JSON.parse(await old('access history --json'))];
      const expectSame = async (when: string): Promise<void> => {
        t.deepEqual(await access(), accessBefore, when);
        t.deepEqual((await jsonOf(t, cluster, 'access', 'history')).grants, grants, when);
        for (const kit of kits) t.true((await canRenew(kit)) && (await writes(kit)), `${kit.name} ${when}`);
      };
      const apply = async (): Promise<void> => {
        // For a running cluster, it would revoke the group's role from the shared name.
        for (const line of sharesNames ? ['down', 'apply', 'up --detach'] : ['apply --yes'])
          await runOk(t, cluster, ...line.split(' '));
        await untilRenewed(tia);
      };

      await apply();
      await expectSame('with the previous portal');
      if (sharesNames)
        t.regex(
          await runOk(t, cluster, 'status'),
          /user olga: both the plan and single sign-on have given out this name/,
        );
      const restore = await snapshotOf(t, cluster);

      const accounts = cluster.at('portal-state/accounts');
      const migrate = async (): Promise<void> => {
        await portal.restart();
        await eventually(
          'the accounts are migrated',
          () =>
            (existsSync(accounts) &&
              readdirSync(accounts).filter((file) => file.endsWith('.json')).length === (sharesNames ? 3 : 4)) ||
            undefined,
        );
      };
      await migrate();
      // As if it had been killed between its two steps.
      await portal.stop();
      rmSync(accounts, { recursive: true });
      await migrate();
      await apply();
      await expectSame('with the new portal');
      t.deepEqual(JSON.parse(await old('access history --json')).grants, grants, 'the release still reads the history');
      await old('user list');
      // It would revoke the group's role from the shared name.
      if (!sharesNames) await old('access apply');
      await expectSame('after commands of the release');

      directory.delete('leo');
      t.false(await canRenew(leo));
      await restore();
      t.false(await writes(leo), 'an old snapshot does not bring a leaver back');
      await untilRenewed(tia);
    },
  );
}

requires('etcdctl', 'curl', 'openssl', 'script').serial(
  'kits and portals of 0.3.0 and of this build work together',
  async (t) => {
    const released = await releasedMain('0.3.0');
    const portal = await runningPortal(t, { program: released, prepare: () => ({ requests: { roles: ['root'] } }) });
    const { home, cluster, url } = portal;
    const run = (bin: string, args: readonly string[], CODE = '') =>
      execute(process.execPath, [bin, ...args], { cwd: home, env: { ...process.env, CODE } });
    // That release keeps no record of the applied plan.
    await runOk(t, cluster, 'apply', '--yes');
    const kits: Kit[] = [];
    for (const portalBin of [released, main]) {
      await portal.restart(portalBin);
      for (const bin of [released, main]) {
        const { name, link, code } = await portal.invite(`user${kits.length}`);
        await run(bin, ['join', link, '--code-env', 'CODE'], code);
        kits.push({ name, folder: join(home, name) });
      }
    }
    const { terminal, code } = await portal.invite('curl');
    await shell(`cd ${home} && echo ${code} | script -qec "$LINE" /dev/null`, { LINE: terminal });
    kits.push({ name: 'curl', folder: join(home, kitFolderName('demo', 'curl', url)) });
    for (const kit of kits) {
      for (const bin of [released, main])
        for (const verb of ['renew', 'kit']) await run(bin, ['user', verb, kit.folder]);
      t.true((await canRenew(kit)) && (await writes(kit)), kit.name);
    }
    await run(released, ['user', 'request', 'user0', '--role', 'root', '--reason', 'work']);
    await runReleased(t, cluster, released, 'user', 'reject', 'user0', '--reason', 'too much');
    t.regex((await shell(`sh ${home}/user0/renew.sh`)).stderr, /was rejected by .*: too much/);
  },
);
