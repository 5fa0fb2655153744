// Gives the members of a new etcd cluster on this machine their first data.

import { copyFile, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pathExists } from '#pki';
import { runFolder } from '../../../dir/layout.ts';
import { requireLocalPids } from '../../../dir/pid-files.ts';
import type { Session } from '../../../dir/session.ts';
import type { Plan } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { needsFirstData, writeFirstData } from '../first-data.ts';
import { DataFolder } from './data-folder.ts';
import { localDataFolder } from './launch.ts';
import { dataState } from './member-data.ts';

const databaseIn = (folder: string): string => join(folder, 'member', 'snap', 'db');

/** A copy of the first database. etcd writes to its database before it contacts any peer, so an equal one is unused. */
const originalPath = (dir: string): string => join(dir, runFolder, 'first-data.db');

async function isUnused(dir: string, folder: string): Promise<boolean> {
  const paths = [originalPath(dir), databaseIn(folder)] as const;
  const [original, present] = await Promise.all(paths.map((path) => stat(path).catch(() => undefined)));
  if (original === undefined || original.size !== present?.size) return false;
  return (await readFile(paths[0])).equals(await readFile(paths[1]));
}

/**
 * Writes the first data of all members, if none has data that etcd has used. A start that failed early, or was
 * interrupted, therefore begins again with the present plan. The caller has refused members that have lost their data.
 */
export async function prepareFirstStart({ dir, dirState, now }: Session, plan: Plan): Promise<void> {
  if (!needsFirstData(plan)) return;
  const areNew = await mapConcurrent(
    plan.members,
    async (member) =>
      (await dataState(plan, dir, member)) === 'missing' || isUnused(dir, localDataFolder(plan, member, dir)),
  );
  if (areNew.includes(false)) return rm(originalPath(dir), { force: true });
  const names = plan.members.map(({ name }) => name);
  if ((await requireLocalPids(dir, names)).size > 0) return;
  const founders = await mapConcurrent(
    plan.members.filter(({ joins }) => joins !== true),
    async (member) => {
      const folder = new DataFolder(plan, member, dir);
      if (await isUnused(dir, folder.path)) await rm(join(folder.path, 'member'), { recursive: true });
      return { name: member.name, folder, incoming: await folder.emptyIncoming() };
    },
  );
  await writeFirstData({ plan, dir, dirState, now }, new Map(founders.map(({ name, incoming }) => [name, incoming])));
  for (const { incoming } of founders.slice(0, 1)) await copyFile(databaseIn(incoming), originalPath(dir));
  for (const { folder } of founders) {
    // What etcd leaves when it fails before it has a log is not data, but would be in the way.
    if (await pathExists(join(folder.path, 'member'))) await folder.archive(now());
    await folder.useRestored();
  }
}
