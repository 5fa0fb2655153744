// Looks at the data of members in DIR, for both engines, and changes nothing.

import { join } from 'node:path';
import { isFolder, isTaken, listFolder } from '#pki';
import { clusterOfWal, type LastEntry, lastEntryOfWal, walFiles } from '../../engine/etcd-wal.js';
import { WizardError } from '../../errors.js';
import type { Engine, Member, Plan } from '../../plan/plan.js';
import { memberData, restoredData } from '../../workspace/layout.js';

/** Of the member's log and store. */
export type DataState = 'there' | 'missing' | "another engine's";

/** Damaged data counts as there: the member itself reports best what is wrong. */
export async function dataState({ cluster }: Plan, dir: string, { name }: Member): Promise<DataState> {
  const data = join(dir, memberData(name));
  if ((await isTaken(data)) && !(await isFolder(data))) return 'there';
  return stateOf(data, cluster.engine);
}

async function stateOf(data: string, engine: Engine): Promise<DataState> {
  const here = { included: await hasStore(data), etcd: (await walFiles(data)).length > 0 };
  if (here[engine]) return 'there';
  return here.included || here.etcd ? "another engine's" : 'missing';
}

/** The engine may have been changed between `snapshot restore` and `deploy --restore`. @throws WizardError `files-refused` */
export async function checkRestoredEngine({ cluster, members }: Plan, dir: string): Promise<void> {
  for (const { name } of members) {
    const data = join(dir, restoredData(cluster.run, name));
    if ((await stateOf(data, cluster.engine)) !== "another engine's") continue;
    const what = `${data} was restored for the other engine: the plan says engine: ${cluster.engine}`;
    throw new WizardError('files-refused', what, { hint: 'restore it again: quorate snapshot restore FILE' });
  }
}

const hasStore = async (data: string): Promise<boolean> =>
  (await listFolder(join(data, 'log'))).length > 0 || (await isTaken(join(data, 'store', 'data.mdb')));

/** The id of the cluster that the data belongs to; undefined where it is unknown. */
export async function clusterOf({ cluster }: Plan, dir: string, { name }: Member): Promise<string | undefined> {
  const data = join(dir, memberData(name));
  try {
    if (cluster.engine === 'etcd') return await clusterOfWal(data);
    return await (await import('#cluster/snapshots')).clusterOfData(data);
  } catch {
    return undefined;
  }
}

/** How far the log of a stopped member goes; undefined where it can't be read. */
export async function lastEntryOf({ cluster }: Plan, dir: string, { name }: Member): Promise<LastEntry | undefined> {
  const data = join(dir, memberData(name));
  try {
    if (cluster.engine === 'etcd') return await lastEntryOfWal(data);
    return await (await import('#cluster/snapshots')).lastEntryOfData(data);
  } catch {
    return undefined;
  }
}
