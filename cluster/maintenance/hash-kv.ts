import { crc32c } from 'node:zlib';
import { type Revision, revision } from '../numbers.ts';
import { type Change, Revisions } from '../store/index.ts';
import { checkRevision } from '../store/keys/view.ts';
import { historyRows } from './key-value.ts';
import { type ReadView, yieldToEventLoop } from './view.ts';

/** The hash that members compare. Two members with the same `revision` and `compacted` must have the same hash. */
export interface KvHash {
  /** CRC-32C */
  readonly hash: number;
  /** The last revision included. */
  readonly revision: Revision;
  /** Undefined when nothing was ever compacted. */
  readonly compacted: Revision | undefined;
  /** The store's latest revision. */
  readonly latest: Revision;
}

/** Number of keys processed before other work runs. */
const keysAtOnce = 500;

/**
 * etcd's HashKV: the hash of the history up to a revision (0: the latest).
 *
 *     "key"  5_0 /a=1   9_0 /a=2   9_1 /b=1   11_0t /b        compacted at 9
 *             omitted             included at 10, omitted at 11
 *
 * Compacted changes only count if they are still current at the given revision; later changes always count. So the hash
 * does not depend on how far a member has progressed with removing compacted rows. If no key exists at that revision,
 * etcd omits nothing, and everything that the compaction kept is included. If a restore has raised the revision, etcd's
 * row without a key counts as an existing key.
 * @throws {@link ClusterError} `compacted`, `future-revision`, `cancelled`, `stopped`
 */
export async function hashKeys(view: ReadView, at: Revision, signal?: AbortSignal): Promise<KvHash> {
  const revisions = new Revisions(view.table);
  const { compacted, latest } = revisions;
  checkRevision(at, latest, compacted ?? revision(0));
  // etcd hashes an empty history for negative revisions.
  if (at < 0) return { hash: crc32c('key'), revision: at, compacted, latest };
  const upTo = at === 0 ? latest : at;
  const keptAt = (await holdsKeys(revisions, upTo, signal)) ? upTo : (compacted ?? upTo);
  const counts = (change: Change): boolean =>
    compacted === undefined || change.changeId.main > compacted || revisions.isCurrentAt(change, keptAt);
  let hash = crc32c('key');
  for (const rows of historyRows(revisions, upTo, counts)) {
    hash = crc32c(Buffer.concat(rows.flat()), hash);
    await yieldToEventLoop(signal);
  }
  return { hash, revision: upTo, compacted, latest };
}

async function holdsKeys(revisions: Revisions, at: Revision, signal: AbortSignal | undefined): Promise<boolean> {
  if (revisions.raised !== undefined) return true;
  let looked = 0;
  for (const present of revisions.existence(at)) {
    if (present) return true;
    looked += 1;
    if (looked % keysAtOnce === 0) await yieldToEventLoop(signal);
  }
  return false;
}
