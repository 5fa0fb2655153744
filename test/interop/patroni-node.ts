// One node of a Patroni cluster with the scope `shop`, and its PostgreSQL.

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { stringify } from 'yaml';
import { temporaryFolder } from '../support/folders.js';
import { freePort } from '../support/ports.js';
import { type RunningProgram, startStoppable } from '../support/programs.js';
import { shell } from '../support/shell.js';
import type { InstalledKit } from './installed-kit.js';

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
  let running: RunningProgram | undefined;
  return {
    async restart(kit: InstalledKit): Promise<void> {
      await running?.stop();
      writeFileSync(join(folder, 'patroni.yml'), stringify(own) + kit.read('patroni-etcd.yml'));
      running = startStoppable(t, [...kit.wrapper, ...asPostgres, 'patroni-4', 'patroni.yml']);
    },
    /** Whether it has done so since its last start. */
    followsLeader: (): boolean => running?.output().includes('a secondary, and following a leader') === true,
    /** Returns an empty text if the statement fails. */
    async query(sql: string): Promise<string> {
      return (await shell(`timeout 10 psql -h ${folder} -p ${port} -U postgres -Atc '${sql}'`)).stdout.trim();
    },
  };
}
