// Commands that write the members' files or start members, after the apply of a setting has failed, because no member can
// start with it.

import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../../wizard/plan/plan.ts';
import { runDoctor } from '../../support/final-checks/doctor.ts';
import { Cluster } from '../cluster.ts';
import { set } from '../edit.ts';
import { checkOneCluster } from '../observe.ts';
import { startCluster } from '../run.ts';
import type { SiteKind } from '../site.ts';

const logFlag = ({ engine }: Cluster): string => (engine === 'etcd' ? 'log-outputs' : 'audit-log');

/** A log file in a folder that does not exist, or an address of the test network that no host has. */
function badSetting(cluster: Cluster): readonly [flag: string, value: string] {
  if (cluster.site.kind === 'servers') return ['listen-metrics-urls', 'http://10.78.0.99:9379'];
  return [logFlag(cluster), cluster.file('missing/member.log')];
}

const settingsFile = ({ dir }: Cluster, member: string): string =>
  join(dir, 'members', member, 'etc/quorate/member.env');

const setWriterPrefix = (prefix: string): ReturnType<typeof set> =>
  set('access.roles[writer].permissions', [{ access: 'readwrite', prefix }]);

interface Row {
  readonly line: string;
  readonly code?: number;
  /** Gives the command something to do. */
  readonly prepare?: () => Promise<unknown>;
}

function rowsOf(cluster: Cluster, snapshot: string): readonly Row[] {
  const { host, clientPort } = cluster.site.memberFields(3) as { host: string; clientPort: number };
  const stop = (name: string): Promise<unknown> =>
    cluster.site.kind === 'local'
      ? cluster.quorate(['down', name])
      : cluster.onHost(name, `systemctl stop ${cluster.engine === 'etcd' ? 'etcd' : 'quorate'}`);
  return [
    { line: `snapshot restore ${snapshot} --yes` },
    { line: 'recover --yes', prepare: () => stop('m2') },
    { line: 'member replace m3 --yes' },
    { line: `member add m4 ${host}:${clientPort} --yes` },
    { line: 'member remove m4 --yes' },
    { line: 'doctor --fix', prepare: () => rm(settingsFile(cluster, 'm1')) },
    { line: 'cert rotate-ca --yes' },
    { line: 'cert rotate-ca --finish --yes' },
  ];
}

export async function checkBadSetting(t: ExecutionContext, kind: SiteKind, engine: EngineName): Promise<void> {
  const cluster = await Cluster.create(t, kind, engine, 1);
  const snapshot = cluster.file('saved.db');
  await cluster.edit([set('cluster.settings[snapshot-count]', 40_000)]);
  await startCluster(cluster);
  await cluster.quorate(['snapshot', 'save', snapshot]);
  const [flag, value] = badSetting(cluster);
  await cluster.edit([set('cluster.settings', { [flag]: value, ...(flag === 'log-outputs' && { logger: 'zap' }) })]);
  await cluster.quorate(['apply', '--yes'], 1);
  await cluster.edit([setWriterPrefix('/')]);

  for (const { line, code, prepare } of rowsOf(cluster, snapshot)) {
    await prepare?.();
    if (line === 'doctor --fix') t.like(await runDoctor((args) => cluster.attempt(...args), '--fix'), { code: 0 });
    else await cluster.quorate(line.split(' '), code);
    await cluster.expectPlannedMembers();
    await cluster.handOutKits();
    await checkOneCluster(cluster);
    for (const { name } of cluster.members) {
      const settings = await readFile(settingsFile(cluster, name), 'utf8');
      t.regex(settings, /^ETCD_SNAPSHOT_COUNT="?40000/m, line);
      t.false(settings.includes(value), line);
    }
  }
  t.regex((await cluster.quorate(['plan'], 2)).stdout, new RegExp(flag));
  await cluster.edit([setWriterPrefix('/app/')]);
  if (kind === 'local') await checkRepair(cluster, snapshot);
}

/** A cluster that can no longer start with the applied settings gets the corrected ones from an apply. */
async function checkRepair(cluster: Cluster, snapshot: string): Promise<void> {
  // etcd 3.4 writes to a file only with that logger.
  const settings = {
    [logFlag(cluster)]: cluster.file('logs/member.log'),
    ...(cluster.engine === 'etcd' && { logger: 'zap' }),
  };
  for (const repair of ['recover --yes', `snapshot restore ${snapshot} --yes`]) {
    await mkdir(cluster.file('logs'));
    await cluster.edit([set('cluster.settings', settings)]);
    await cluster.quorate(['apply', '--yes']);
    await cluster.quorate(['down']);
    await rm(cluster.file('logs'), { recursive: true });
    await cluster.quorate(['up', '--detach'], 1);
    await cluster.edit([set('cluster.settings', undefined)]);
    await cluster.quorate(['apply']);
    await cluster.quorate(repair.split(' '));
    await checkOneCluster(cluster);
  }
}
