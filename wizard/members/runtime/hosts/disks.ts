// The backups and the free space on members' hosts.

import { writeFile } from 'node:fs/promises';
import * as z from 'zod';
import { privateMode } from '#pki';
import { stateFile } from '../../../dir/layout.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { parseJson } from '../../../util/input.ts';
import { snapshotTime } from '../../client/snapshot-save.ts';
import type { ByMember, HostBackup, HostDisks } from '../host-disks.ts';
import { backupIndexPath, backupIndexSchema, backupRevisionsSchema, hostUpkeepSettings } from '../host-upkeep.ts';
import { asHostError, connectAll, connectAllOrThrow } from '../ssh/connect.ts';
import type { HostContext } from './host.ts';
import { Host } from './host.ts';
import { readFreeBytes } from './member-data.ts';

async function askAll<Result>(context: HostContext, ask: (host: Host) => Promise<Result>): Promise<ByMember<Result>> {
  const hosts = context.plan.members.map((member) => new Host(context, member));
  const failures = await connectAll(hosts, context.signal);
  const entries = await mapConcurrent(hosts, async (host) => {
    const result = failures.get(host) ?? (await ask(host).catch(asHostError));
    return [host.member.name, result] as const;
  });
  return new Map(entries);
}

const hostStateSchema = z.object({ backupRevisions: backupRevisionsSchema });

async function listBackups({ plan }: HostContext, host: Host): Promise<readonly HostBackup[]> {
  const { backups, stateFolder } = hostUpkeepSettings(plan);
  const args = [backups.folder, `${stateFolder}/${stateFile}`, backupIndexPath(backups.folder, plan.cluster.name)];
  const [state, index, ...files] = (await host.run('list_backups', args)).split('\n');
  const revisions = parseJson(hostStateSchema, state)?.backupRevisions;
  const authorities = parseJson(backupIndexSchema, index);
  return files.flatMap((line) => {
    const [bytes, name = ''] = line.split('/');
    const savedAt = snapshotTime(plan.cluster.name, name) ?? Number.NaN;
    if (Number.isNaN(savedAt)) return [];
    return [{ name, savedAt, bytes: Number(bytes), revision: revisions?.[name], authority: authorities?.[name] }];
  });
}

export const hostDisks = (context: HostContext): HostDisks => ({
  listBackups: () => askAll(context, (host) => listBackups(context, host)),
  async downloadBackup(member, name, file) {
    const host = new Host(context, member);
    await connectAllOrThrow([host], context.signal);
    const path = `${hostUpkeepSettings(context.plan).backups.folder}/${name}`;
    await host.download('send_backup', (chunks) => writeFile(file, chunks, { mode: privateMode }), [path]);
  },
  freeBytes: () => askAll(context, readFreeBytes),
});
