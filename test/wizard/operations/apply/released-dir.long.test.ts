// A DIR of 0.9.0 has no record of the applied plan.

import { existsSync, readFileSync } from 'node:fs';
import { engineOfRow } from '../../../support/engines.ts';
import { asUser, isAllowed } from '../../../support/etcdctl.ts';
import { plannedCluster } from '../../../support/local-cluster.ts';
import { quorate } from '../../../support/quorate.ts';
import { commitOf090, releasedMain } from '../../../support/released.ts';
import { requires } from '../../../support/required-tools.ts';

const { serial: test } = requires('etcd', 'etcdctl');

interface State {
  readonly edit?: readonly [from: string, to: string];
  /** What 0.9.0 runs after the edit. Its `apply --yes` wrote the files, and left roles and settings pending. */
  readonly commands?: readonly string[];
}

const widened = ['prefix: /app/', 'prefix: /'] as const;
const setting = ['name: demo,', 'name: demo, settings: { log-level: warn },'] as const;

const states: Readonly<Record<string, State>> = {
  'no pending edit': {},
  'no pending edit, stopped': { commands: ['down'] },
  'a pending role': { edit: widened },
  'a pending role in its files': { edit: widened, commands: ['apply --yes'] },
  'a pending role in its files, stopped': { edit: widened, commands: ['apply --yes', 'down'] },
  'a pending setting': { edit: setting },
  'a pending setting in its files': { edit: setting, commands: ['apply --yes'] },
};

for (const [row, [title, { edit, commands = [] }]] of Object.entries(states).entries())
  for (const engine of [engineOfRow(row), engineOfRow(row + 1)].slice(0, row < 2 ? 2 : 1))
    test(`${engine}: a DIR of 0.9.0 with ${title} opens, and nobody's access changes`, async (t) => {
      const cluster = await plannedCluster(t, { engine });
      const released = await releasedMain(commitOf090);
      const exits = async (code: number, line: string, program?: string): Promise<string> => {
        const ended = await quorate([...line.split(' '), '--dir', cluster.dir], '', {}, program);
        t.is(ended.code, code, `${line}: ${ended.stdout}${ended.stderr}`);
        return ended.stdout;
      };
      const compacts = (): boolean => {
        const pid = Number.parseInt(readFileSync(cluster.at('run/m1.pid'), 'utf8'), 10);
        return readFileSync(`/proc/${pid}/environ`, 'utf8').includes('ETCD_AUTO_COMPACTION_RETENTION=24h');
      };
      const writes = (user: string, key: string) => isAllowed(asUser(cluster, user), 'put', key, 'v');
      for (const line of [
        'apply --live --yes',
        'user add ann --role writer --until 2098-01-31 --password',
        'user add db --for patroni',
        'user add gone --readwrite /gone/',
        'user remove gone --yes',
      ])
        await exits(0, line, released);
      if (edit !== undefined) cluster.writePlan((text) => text.replace(...edit));
      for (const line of commands) await exits(0, line, released);
      const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');

      await exits(edit === undefined ? 0 : 1, 'up -d');
      t.is(existsSync(cluster.at('applied.yaml')), edit === undefined);
      t.is(readFileSync(cluster.at('quorate.yaml'), 'utf8'), plan);
      if (edit !== undefined && !commands.includes('down')) {
        await exits(1, 'user add bob --role writer');
        await exits(0, `snapshot save ${cluster.at('../saved.db')}`);
        await exits(0, 'user revoke ann writer');
        t.deepEqual([await writes('ann', '/app/a'), await writes('app', '/other')], [false, false]);
      }
      if (edit === undefined) {
        // Only an apply that lists it begins to delete history.
        for (const line of ['restart --yes', 'cert renew m1 --yes', 'up -d --yes']) await exits(0, line);
        t.false(compacts());
        t.regex(await exits(2, 'plan'), /compaction +members delete the history of keys after a day/);
      } else await exits(0, 'apply --live --yes');
      await exits(0, 'user add bob --role writer');
      t.deepEqual([await writes('app', '/app/a'), await writes('app', '/other')], [true, edit === widened]);
      await exits(0, 'apply --yes');
      await exits(0, 'plan');
      t.true(compacts());
    });
