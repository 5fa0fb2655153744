// The manual's steps of "Remove an administrator", with Patroni as a client.

import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { onServersWith } from '../servers/servers.ts';
import { flawedEtcd } from '../support/flawed-etcd.ts';
import { until } from '../support/wait.ts';
import { startStore } from './application-stores.ts';
import { installKit } from './installed-kit.ts';
import { createPatroniNode } from './patroni-node.ts';

const adminEntry = async (name: string): Promise<string> =>
  `  - { name: ${name}, key: ${await identityToRecipient(await generateIdentity())} }\n`;

for (const engine of ['included', 'etcd'] as const)
  onServersWith('patroni-4', 'patronictl', 'psql', 'setpriv', 'etcd').serial(
    `Patroni keeps its primary while an administrator is removed: ${engine}`,
    async (t) => {
      const { dir, run } = await startStore(t, engine);
      const [plan, leaver] = [join(dir, 'quorate.yaml'), await adminEntry('leaver')];
      appendFileSync(plan, `admins:\n${await adminEntry('ann')}${leaver}`);
      await run('apply --yes');
      await run('user add patroni --for patroni');
      const readPassword = (): string => readFileSync(join(dir, 'users/patroni/patroni.password'), 'utf8');
      const leaked = readPassword();
      const [primary, replica] = [await createPatroniNode(t, 'one'), await createPatroniNode(t, 'two')];
      const restartNodes = async (): Promise<void> => {
        const kit = installKit(t, dir, 'patroni');
        await primary.restart(kit);
        await until('the primary has its lock', () => primary.hasLogged(/the leader with the lock/), 120_000);
        await replica.restart(kit);
        await until('the replica follows', () => replica.hasLogged(/no action\. I am/), 120_000);
      };
      const renewsLock = (): Promise<unknown> => {
        const cycles = primary.countCycles();
        return until('the primary has renewed its lock twice', () => primary.countCycles() >= cycles + 2, 60_000);
      };
      await restartNodes();

      writeFileSync(plan, readFileSync(plan, 'utf8').replace(leaver, ''));
      rmSync(join(dir, 'signing.key'));
      await run('apply --yes');
      // The manual says to pause Patroni whenever such an etcd restarts.
      const needsPause = engine === 'etcd' && flawedEtcd() !== undefined;
      if (needsPause) await primary.control('pause', '--wait');
      await run('cert rotate-ca --new-keys --yes');
      if (needsPause) await primary.control('resume', '--wait');
      await renewsLock();
      t.regex(await run('cert rotate-ca --finish --yes', 1), /not paused in \/service\/shop\/.*nothing was changed/);
      await primary.control('pause', '--wait');
      await run('cert rotate-ca --finish --yes');
      t.not(readPassword(), leaked);
      await until('Patroni is locked out', () => primary.hasLogged(/DCS is not accessible/), 120_000);
      await restartNodes();
      await primary.control('resume', '--wait');

      await renewsLock();
      await primary.query('create table later ()');
      await until('the replica has the table', async () => (await replica.query('select count(*) from later')) === '0');
      t.is(await replica.query('select pg_is_in_recovery()'), 't');
      t.deepEqual(primary.listDemotions(), []);
      t.is(await primary.query('select timeline_id from pg_control_checkpoint()'), '1');
      t.is(primary.countDatabaseStarts(), 1);
    },
  );
