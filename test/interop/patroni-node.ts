// One node of a Patroni cluster with the scope `shop`, and its PostgreSQL.

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { stringify } from 'yaml';
import { temporaryFolder } from '../support/folders.ts';
import { freePort } from '../support/ports.ts';
import { execute, type RunningProgram, startStoppable } from '../support/programs.ts';
import { shell } from '../support/shell.ts';
import type { InstalledKit } from './installed-kit.ts';

/** Patroni refuses to advertise 127.0.0.1. */
const host = '127.0.0.2';

export async function createPatroniNode(t: ExecutionContext, name: string) {
  const folder = temporaryFolder(t);
  const [api, port] = [`${host}:${await freePort()}`, await freePort()];
  const own = {
    scope: 'shop',
    name,
    restapi: { listen: api, connect_address: api },
    bootstrap: { dcs: { loop_wait: 2, postgresql: { use_pg_rewind: true } } },
    postgresql: {
      listen: `${host}:${port}`,
      connect_address: `${host}:${port}`,
      data_dir: `${folder}/data`,
      pgpass: `${folder}/pgpass`,
      bin_dir: `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql')[0]}/bin`,
      parameters: { unix_socket_directories: folder },
      pg_hba: ['local all all trust', 'host all,replication all 127.0.0.0/8 trust'],
      authentication: { superuser: { username: 'postgres' }, replication: { username: 'replica' } },
    },
  };
  await shell(`chown postgres ${folder}`);
  const asPostgres = `setpriv --reuid=postgres --regid=postgres --clear-groups env --chdir=${folder}`.split(' ');
  const runs: RunningProgram[] = [];
  let wrapper: readonly string[] = [];
  const count = (pattern: RegExp): number => runs.flatMap(({ output }) => output().match(pattern) ?? []).length;
  // A paused Patroni leaves PostgreSQL running. Teardowns run in reverse order, so this one follows Patroni's.
  const stopDatabase = [...asPostgres, `${own.postgresql.bin_dir}/pg_ctl`, 'stop -D data -m immediate'];
  t.teardown(async () => void (await shell(stopDatabase.join(' '))));
  return {
    async restart(kit: InstalledKit): Promise<void> {
      await runs.at(-1)?.stop();
      writeFileSync(join(folder, 'patroni.yml'), stringify(own) + kit.read('patroni-etcd.yml'));
      wrapper = [...kit.wrapper, ...asPostgres];
      runs.push(startStoppable(t, [...wrapper, 'patroni-4', 'patroni.yml']));
    },
    /** Runs patronictl with this node's configuration. */
    async control(...words: readonly string[]): Promise<void> {
      const [program = '', ...args] = [...wrapper, 'patronictl', '-c', 'patroni.yml', ...words];
      await execute(program, args, { timeout: 120_000 });
    },
    isStarted: (): boolean => runs.length > 0,
    /** Since its last start. */
    hasLogged: (pattern: RegExp): boolean => pattern.test(runs.at(-1)?.output() ?? ''),
    /** Counts the cycles in which it has renewed the leader's lock. */
    countCycles: (): number => count(/the leader with the lock/g),
    /** Each with the lines before it, which have the cause. */
    listDemotions: (): string[] => runs.flatMap(({ output }) => output().match(/(.*\n){0,8}.*demoting self.*/gi) ?? []),
    countDatabaseStarts: (): number => count(/starting PostgreSQL/g),
    /** Returns an empty text if the statement fails. */
    async query(sql: string): Promise<string> {
      return (await shell(`timeout 10 psql -h ${folder} -p ${port} -U postgres -Atc '${sql}'`)).stdout.trim();
    },
  };
}
