// Records outside of the data folder that a member has data, so that it never starts empty, as it would when its disk
// is not mounted. Static pods need this, because nothing runs on their host before or after the start.

import { existsSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '../../errors.ts';
import { nodeDisk } from '../../log/node-disk.ts';
import type { DataDir } from './folder.ts';

const markerName = 'has-data';

/** @throws {@link ClusterError} `data-dir-refused` if the member has had data, and has no log now */
export function requireMarkedData(folder: string, { root, log }: DataDir): void {
  if (existsSync(log) || !existsSync(join(folder, markerName))) return;
  throw new ClusterError('data-dir-refused', `the data of this member is missing: ${log} does not exist`, {
    root,
    hint: "mount its disk, or run quorate recover; if the member is being replaced, delete the host folder of its pod's volume data-check, by default /etc/quorate/.data",
  });
}

/**
 * Call it once the member has a log, and before it votes. A folder with contents stays as it is: it has the marker
 * already, or it is the log itself, where an installer has replaced the folder with a link.
 */
export async function markData(folder: string, { root }: DataDir): Promise<void> {
  if ((await readdir(folder)).length > 0) return;
  await writeFile(join(folder, markerName), `This member does not start without its data in ${root}.\n`, {
    flush: true,
  });
  await nodeDisk.syncFolder(folder);
}
