// Finds what the v2 API has left in an etcd member's data. etcd 3.6 and later refuse to start with most such data.

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { recordTypes } from './etcd-raft-files.ts';
import { bytesIn, numberIn, walFiles, walRecords } from './etcd-wal.ts';

/** A log entry in the format of the v2 API: etcdserverpb.Request. */
export interface V2Request {
  readonly method: string;
  readonly path: string;
}

/**
 * The v2 request in a log entry, or undefined for other entries. Field 2 is the method of a v2 request, and is absent
 * from a v3 request.
 */
function v2RequestIn(entry: Buffer): V2Request | undefined {
  const isNormal = numberIn(entry, 1) === 0n;
  const request = bytesIn(entry, 4);
  const method = isNormal ? String(bytesIn(request, 2)) : '';
  return method === '' ? undefined : { method, path: String(bytesIn(request, 3)) };
}

/** The v2 requests that a stopped member replays when it starts: those after its last Raft snapshot. */
export async function readReplayedV2Requests(data: string): Promise<readonly V2Request[]> {
  const found: (V2Request & { readonly index: bigint })[] = [];
  let snapshotIndex = 0n;
  for (const path of (await walFiles(data)).reverse()) {
    for (const { type, content } of walRecords(await readFile(path))) {
      if (type === recordTypes.snapshot && numberIn(content, 1) > snapshotIndex) snapshotIndex = numberIn(content, 1);
      const request = type === recordTypes.entry ? v2RequestIn(content) : undefined;
      if (request !== undefined) found.push({ ...request, index: numberIn(content, 3) });
    }
    // A file's name ends with the index of its first entry.
    if (BigInt(`0x${path.slice(-20, -4)}`) <= snapshotIndex) break;
  }
  return found.filter(({ index }) => index > snapshotIndex).map(({ method, path }) => ({ method, path }));
}

/**
 * Whether the member's last Raft snapshot has keys, users or roles of the v2 API. The snapshot contains the v2 store as
 * JSON, with keys below /1, and users and roles below /2. templates/host/ssh-actions.sh has the same pattern.
 */
export async function hasV2Keys(data: string): Promise<boolean> {
  const folder = join(data, 'member', 'snap');
  const last = (await readdir(folder))
    .filter((name) => name.endsWith('.snap'))
    .sort()
    .at(-1);
  return last !== undefined && /"Path":"\/(1|2\/[a-z]+)\/[^_]/.test(await readFile(join(folder, last), 'latin1'));
}
