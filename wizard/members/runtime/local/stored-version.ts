// Compares the data of stopped members with the etcd in PATH.

import { relative } from 'node:path';
import { readMemberPid } from '../../../dir/pid-files.ts';
import type { Session } from '../../../dir/session.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { engineFor } from '../../engine/engines.ts';
import { dataMinorOf, minorOf } from '../../engine/etcd-upgrades.ts';
import type { InstalledVersions } from '../member-versions.ts';
import { DataFolder } from './data-folder.ts';
import { localDataFolder } from './launch.ts';

/** Returns the cluster version in the data of a stopped etcd member. Undefined for any other member. */
export async function readStoredVersion(plan: Plan, dir: string, member: Member): Promise<string | undefined> {
  if (plan.cluster.engine !== 'etcd' || (await readMemberPid(dir, member.name)) !== undefined) return undefined;
  const { readEtcdClusterVersion } = await import('#cluster/snapshots');
  try {
    return readEtcdClusterVersion(localDataFolder(plan, member, dir));
  } catch {
    // Other checks report missing or damaged data.
    return undefined;
  }
}

export async function readLocalVersions(plan: Plan, dir: string): Promise<InstalledVersions> {
  const installed = await engineFor(plan).localVersion();
  const entries = await mapConcurrent(plan.members, async (member) => {
    return [member.name, { installed, stored: await readStoredVersion(plan, dir, member) }] as const;
  });
  return new Map(entries);
}

/**
 * Copies the data of the stopped members that are about to start with a newer minor version. The older version can't
 * read it afterwards, and no snapshot can be saved of a stopped cluster.
 */
export async function copyDataBeforeUpgrade(session: Session, plan: Plan, members: readonly Member[]): Promise<void> {
  const { dir, now, report } = session;
  const stored = await mapConcurrent(members, async (each) => dataMinorOf(await readStoredVersion(plan, dir, each)));
  if (stored.every((minor) => minor === undefined)) return;
  const installed = (await engineFor(plan).localVersion()) ?? '';
  const time = now();
  for (const [at, member] of members.entries()) {
    const from = stored[at];
    if (from === undefined || from >= (minorOf(installed) ?? 0)) continue;
    report.progress(`copying the data of ${member.name}`);
    const copy = await new DataFolder(plan, member, dir).keepCopy(time);
    const path = copy.startsWith(`${process.cwd()}/`) ? relative('.', copy) : copy;
    report.done(`copied the etcd 3.${from} data of ${member.name} to ${path}, before its upgrade to ${installed}`);
  }
}
