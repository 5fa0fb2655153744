// Inspects the data of members on this machine, and changes nothing.

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Member, Plan } from '../../../plan/plan.ts';
import { type DataState, dataStateAt } from '../../engine/data-state.ts';
import { engineFor } from '../../engine/engines.ts';
import { localDataFolder } from './launch.ts';
import { findUnmountedDisk } from './mounts.ts';

export const dataState = (plan: Plan, dir: string, member: Member): Promise<DataState> =>
  dataStateAt(plan, localDataFolder(plan, member, dir));

/** The id of the cluster that the data belongs to; undefined where it is unknown. */
export const readClusterId = (plan: Plan, dir: string, member: Member): Promise<string | undefined> =>
  engineFor(plan)
    .clusterId(localDataFolder(plan, member, dir))
    .catch(() => undefined);

const writesWatchedMs = 1_000;

/**
 * Returns the latest modification time in a folder. Errors are ignored, because the member may delete files meanwhile.
 */
async function lastWriteIn(folder: string): Promise<number> {
  const paths = await readdir(folder, { recursive: true }).catch(() => []);
  const files = await Promise.all(paths.map((path) => stat(join(folder, path)).catch(() => undefined)));
  return Math.max(0, ...files.map((file) => file?.mtimeMs ?? 0));
}

/** Whether the member writes to its data folder within the next second. */
export async function isWritingData(plan: Plan, dir: string, member: Member): Promise<boolean> {
  const folder = localDataFolder(plan, member, dir);
  const before = await lastWriteIn(folder);
  await delay(writesWatchedMs);
  return (await lastWriteIn(folder)) !== before;
}

/** The mount point of the member's data folder, if that is outside DIR and has no data because its disk is missing. */
export async function unmountedDiskOf(plan: Plan, dir: string, member: Member): Promise<string | undefined> {
  const isInDir = (member.dataDir ?? plan.cluster.dataDir) === undefined;
  if (isInDir || (await dataState(plan, dir, member)) !== 'missing') return undefined;
  return findUnmountedDisk(localDataFolder(plan, member, dir));
}
