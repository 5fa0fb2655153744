// Inspects the data of members on this machine, and changes nothing.

import type { LastEntry } from '#cluster/snapshots';
import { isFolder, pathExists } from '#pki';
import { engineFor, enginesByName } from '../../engine/engines.js';
import type { Member, Plan } from '../../plan/plan.js';
import { localDataFolder } from './launch.js';

/** The state of a member's Raft log and database. */
export type DataState = 'there' | 'missing' | "another engine's";

/** Damaged data counts as present: the member itself reports best what is wrong. */
export async function dataStateAt(plan: Plan, folder: string): Promise<DataState> {
  if (((await pathExists(folder)) && !(await isFolder(folder))) || (await engineFor(plan).hasData(folder)))
    return 'there';
  const others = await Promise.all(Object.values(enginesByName).map((engine) => engine.hasData(folder)));
  return others.includes(true) ? "another engine's" : 'missing';
}

export const dataState = (plan: Plan, dir: string, member: Member): Promise<DataState> =>
  dataStateAt(plan, localDataFolder(plan, member, dir));

/** The id of the cluster that the data belongs to; undefined where it is unknown. */
export const readClusterId = (plan: Plan, dir: string, member: Member): Promise<string | undefined> =>
  engineFor(plan)
    .clusterId(localDataFolder(plan, member, dir))
    .catch(() => undefined);

/** The last Raft log entry of a stopped member; undefined if it can't be read. */
export const readLastRaftEntry = (plan: Plan, dir: string, member: Member): Promise<LastEntry | undefined> =>
  engineFor(plan)
    .lastEntry(localDataFolder(plan, member, dir))
    .catch(() => undefined);
