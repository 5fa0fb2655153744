import { join } from 'node:path';
import { Log } from '../../log/log.ts';
import { nodeDisk } from '../../log/node-disk.ts';
import { Maintenance } from '../../maintenance/index.ts';
import { formatHexId, term as toTerm } from '../../numbers.ts';
import { Backend } from '../../store/index.ts';
import { type DataDir, dataDir, decodeIdentity } from './folder.ts';
import { FolderLock } from './lock.ts';

// Reads the data of a stopped member.

export interface LastEntry {
  readonly term: number;
  readonly index: number;
}

/**
 * The id of the cluster that the data belongs to; undefined when there is no log.
 * @throws The errors of `Log`
 */
export async function readDataDirClusterId(root: string): Promise<string | undefined> {
  const { log } = dataDir(root);
  if (!(await Log.exists(nodeDisk, log))) return undefined;
  return formatHexId(decodeIdentity(await Log.identityIn(nodeDisk, log)).clusterId);
}

/**
 * The last entry of the log. Of two members, the one with the higher term, or with the same term and the higher index,
 * has more data (Raft §5.4.1).
 * @throws {@link ClusterError} `data-dir-refused` when there is no log or another process uses it; `log-damaged`
 */
export async function readDataDirLastEntry(root: string): Promise<LastEntry> {
  using _lock = await FolderLock.take(root);
  return await lastEntry(dataDir(root));
}

async function lastEntry(dir: DataDir): Promise<LastEntry> {
  await using log = await Log.open(nodeDisk, dir.log);
  const index = log.lastIndex();
  return { index, term: log.term(index) ?? log.mark().term };
}

/**
 * A snapshot of the store, followed by its SHA-256. If the member crashed, the snapshot lacks its last writes, which
 * are only in the log.
 * @param scratch - a folder for a temporary file as large as the snapshot
 * @throws {@link ClusterError} `data-dir-refused` when another process uses the data; `store-damaged`
 */
export async function* snapshotDataDir(root: string, scratch: string): AsyncGenerator<Uint8Array> {
  using _lock = await FolderLock.take(root);
  const { term } = await lastEntry(dataDir(root));
  const backend = await Backend.open({ path: join(dataDir(root).store, 'data.mdb'), inline: true });
  const maintenance = new Maintenance({ view: () => backend.view(), term: () => toTerm(term), folder: scratch });
  const file = await maintenance.snapshot().finally(() => backend.close());
  try {
    yield* file.chunks();
  } finally {
    await file.close();
  }
}
