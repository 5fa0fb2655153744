import { createHash, randomUUID } from 'node:crypto';
import { type FileHandle, mkdir, open, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ByteSource } from '../byte-source.ts';
import { syncPath } from '../disk.ts';
import { ClusterError, isDiskFull } from '../errors.ts';
import { formatHexId } from '../numbers.ts';
import type { SnapshotMetadata } from '../raft/types.ts';
import { int64ToNumber } from '../wire/fields.ts';
import { quorate } from '../wire/generated/messages.js';
import { snapshotMetadataFromProto, snapshotMetadataToProto } from './codec.ts';
import { type DialOptions, dialAny } from './dial.ts';
import type { OnSnapshotProgress, Peer } from './network.ts';
import type { PeerStream } from './peer-stream.ts';
import { decodeRpcResponse } from './rpc.ts';

export const snapshotPath = '/quorate.Peer/Snapshot';

interface OutgoingSnapshot {
  readonly mark: SnapshotMetadata;
  readonly source: ByteSource;
  readonly onProgress: OnSnapshotProgress | undefined;
}

/** Sends a file over its own connection, so that it does not delay messages. See PeerNetwork.sendSnapshot. */
export async function sendSnapshot(
  dialing: DialOptions,
  peer: Peer,
  snapshot: OutgoingSnapshot,
  stop: AbortSignal,
): Promise<void> {
  const stream = await dialAny(dialing, peer, snapshotPath, stop);
  try {
    const answer = answerOf(stream, peer);
    // The receiver may refuse the snapshot before everything is sent.
    await Promise.race([answer, write(stream, snapshot, dialing.limits.snapshotChunkBytes).then(() => answer)]);
  } catch (error) {
    stop.throwIfAborted();
    throw error;
  } finally {
    stream.destroy();
  }
}

async function write(stream: PeerStream, { mark, source, onProgress }: OutgoingSnapshot, chunkBytes: number) {
  const { size } = source;
  const hash = createHash('sha256');
  await part(stream, { head: { mark: snapshotMetadataToProto(mark), size } });
  let sent = 0;
  while (sent < size) {
    // Yield after each chunk, because a fast connection would never make the sender wait.
    await nextTurn();
    const chunk = source.read(sent, chunkBytes);
    hash.update(chunk);
    await part(stream, { chunk });
    sent += chunk.length;
    onProgress?.(sent, size);
  }
  await part(stream, { sha256: hash.digest() });
}

async function part(stream: PeerStream, fields: quorate.SnapshotPart.$Properties): Promise<void> {
  if (!stream.isOpen) throw new ClusterError('connection-failed', 'the connection was closed');
  if (!stream.write(quorate.SnapshotPart.encode(fields).finish())) await room(stream);
}

const room = (stream: PeerStream): Promise<void> => new Promise((resolve) => stream.onRoom(resolve));

/** Resolves when the receiver confirms that it has the snapshot. */
function answerOf(stream: PeerStream, peer: Peer): Promise<void> {
  return new Promise((resolve, reject) => {
    stream.read((message) => {
      const { failure } = decodeRpcResponse(message);
      if (failure === undefined) resolve();
      else reject(failure);
    });
    void stream.closed.then(() => reject(lost(peer)));
  });
}

const lost = (peer: Peer): ClusterError =>
  new ClusterError('connection-failed', `the connection to ${peer.name} broke while sending a snapshot`, {
    member: peer.id,
    name: peer.name,
  });

/** Limit for a message: a chunk and a few bytes. Members never send more. */
const maxPartBytes = 4 * 1024 ** 2;
const suffix = '.part';

export interface ReceivedSnapshot {
  readonly mark: SnapshotMetadata;
  readonly file: string;
}

/** Removes the unfinished files that remain if this member stopped while it received a snapshot. */
export async function removeStaleSnapshots(folder: string): Promise<void> {
  const names = await readdir(folder).catch(() => []);
  await Promise.all(
    names.filter((name) => name.endsWith(suffix)).map((name) => rm(join(folder, name), { force: true })),
  );
}

/**
 * Writes a snapshot to a new file as it arrives; the file is verified and synced when the promise resolves. At most a
 * few messages are in memory.
 * @throws {@link ClusterError} `snapshot-damaged`, `disk-full`, `connection-failed`; the file is then removed
 */
export async function receiveSnapshot(stream: PeerStream, peer: Peer, folder: string): Promise<ReceivedSnapshot> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const file = join(folder, `from-${formatHexId(peer.id)}-${randomUUID()}${suffix}`);
  const handle = await open(file, 'wx', 0o600);
  try {
    const mark = await receive(stream, handle, peer);
    await handle.sync();
    await handle.close();
    await syncPath(folder);
    return { mark, file };
  } catch (error) {
    await handle.close().catch(() => {});
    await rm(file, { force: true });
    throw asClusterError(error, peer);
  }
}

const damaged = (peer: Peer, what: string): ClusterError =>
  new ClusterError('snapshot-damaged', `the snapshot from ${peer.name} ${what}`, { member: peer.id, name: peer.name });

/** Reads head, chunks and checksum, in that order. */
async function receive(stream: PeerStream, handle: FileHandle, peer: Peer): Promise<SnapshotMetadata> {
  const hash = createHash('sha256');
  let head: { readonly mark: SnapshotMetadata; readonly size: number } | undefined;
  let received = 0;
  let isWhole = false;
  const take = async (frame: Buffer): Promise<'more' | 'enough'> => {
    const { head: first, chunk, sha256 } = decoded(frame, peer);
    if (first && head !== undefined) throw damaged(peer, 'has two heads');
    if (first) head = { mark: snapshotMetadataFromProto(first.mark), size: int64ToNumber(first.size) };
    if (head === undefined) throw damaged(peer, 'does not start with its head');
    if (chunk?.length) {
      hash.update(chunk);
      await handle.appendFile(chunk);
      received += chunk.length;
    }
    if (!sha256?.length) return 'more';
    if (received !== head.size) throw damaged(peer, `has ${received} bytes instead of ${head.size}`);
    if (!hash.digest().equals(sha256)) throw damaged(peer, 'does not match its SHA-256');
    isWhole = true;
    return 'enough';
  };
  await stream.readSlowly(take, { maxBytes: maxPartBytes });
  if (head === undefined || !isWhole) throw damaged(peer, `ended after ${received} bytes`);
  return head.mark;
}

function decoded(frame: Buffer, peer: Peer): quorate.SnapshotPart {
  try {
    return quorate.SnapshotPart.decode(frame);
  } catch {
    throw damaged(peer, 'cannot be decoded');
  }
}

function asClusterError(error: unknown, peer: Peer): ClusterError {
  if (error instanceof ClusterError) return error;
  const details = { member: peer.id, name: peer.name };
  if (isDiskFull(error)) {
    const message = `no space left for the snapshot from ${peer.name}`;
    return new ClusterError('disk-full', message, { ...details, cause: error });
  }
  const message = `the snapshot from ${peer.name} was interrupted`;
  return new ClusterError('connection-failed', message, { ...details, cause: error });
}
