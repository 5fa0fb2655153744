// Temporary copies of a store's data. They are kept in DIR, which is as private as they are.

import { createWriteStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { ensureFolder, listFolder, privateMode } from '#pki';
import { runFolder } from '../../dir/layout.ts';
import { mayBeAlive, processIdentity } from '../../dir/process-identity.ts';
import type { Engine } from '../../members/engine/engine.ts';
import { enginesByName } from '../../members/engine/engines.ts';
import type { Workspace } from '../../members/workspace.ts';

/** Deletes the copies that killed commands have left behind. */
async function removeLeftovers(folder: string): Promise<void> {
  for (const name of await listFolder(folder)) {
    const pid = Number(/^data-(\d+)\b/.exec(name)?.[1]);
    if (pid > 0 && !mayBeAlive(processIdentity(pid))) await rm(join(folder, name), { recursive: true, force: true });
  }
}

/** Calls `work` with an empty folder, and deletes it afterwards. */
export async function withScratchFolder<Result>(
  dir: string,
  work: (folder: string) => Promise<Result>,
): Promise<Result> {
  const parent = join(dir, runFolder);
  await ensureFolder(parent);
  await removeLeftovers(parent);
  // The folder is named after the process, because a dry run does not hold DIR's lock.
  const folder = await mkdtemp(join(parent, `data-${process.pid}-`));
  return work(folder).finally(() => rm(folder, { recursive: true, force: true }));
}

/** Writes a member's data into a new folder. */
export type DataCopier = (folder: string) => Promise<void>;

/** The engine that has written a member's data. Before a restore that changes the engine, it is not the plan's. */
export async function engineOfData({ engine }: Pick<Workspace, 'engine'>, folder: string): Promise<Engine> {
  for (const each of [engine, ...Object.values(enginesByName)]) if (await each.hasData(folder)) return each;
  return engine;
}

/** Copies a member's data into DIR, and calls `work` with a snapshot of it. Both are deleted afterwards. */
export const withSnapshotOfData = <Result>(
  workspace: Workspace,
  copy: DataCopier,
  work: (snapshot: string, folder: string) => Promise<Result>,
): Promise<Result> =>
  withScratchFolder(workspace.dir, async (scratch) => {
    const { signal } = workspace;
    const folder = join(scratch, 'copy');
    const snapshot = join(scratch, 'snapshot.db');
    await copy(folder);
    const engine = await engineOfData(workspace, folder);
    await pipeline(engine.snapshotOfData(folder, scratch), createWriteStream(snapshot, { mode: privateMode }), {
      signal,
    });
    return work(snapshot, folder);
  });
