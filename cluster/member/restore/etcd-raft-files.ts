// Encodes the write-ahead log and the Raft snapshot of a restored etcd member. The functions are pure. The field
// numbers are those of etcd's walpb, snappb and raftpb.

import { crc32c } from 'node:zlib';
import { Writer } from 'protobufjs/minimal.js';
import { type EtcdRaftState, memberJson } from '../../maintenance/index.ts';
import { formatHexId, type MemberId } from '../../numbers.ts';
import { bigIntToLong } from '../../wire/fields.ts';

export const recordTypes = { metadata: 1, entry: 2, hardState: 3, checksum: 4, snapshot: 5 } as const;
export const confChangeEntry = 1;
const addNode = 0;

/** A protobuf message whose fields are numbered from 1. */
function message(...fields: readonly (number | bigint | Uint8Array)[]): Uint8Array {
  const writer = Writer.create();
  for (const [position, value] of fields.entries()) {
    const tag = (position + 1) << 3;
    if (value instanceof Uint8Array) writer.uint32(tag | 2).bytes(value);
    else writer.uint32(tag).uint64(bigIntToLong(BigInt(value)));
  }
  return writer.finish();
}

/** Encodes raftpb.ConfState: the voters as the repeated field 1, followed by field 5, `auto_leave: false`. */
const confState = ({ members }: EtcdRaftState): Uint8Array =>
  Buffer.concat([...members.map(({ id }) => message(id)), Uint8Array.of(5 << 3, 0)]);

/** Frames are aligned to 8 bytes. The top byte of the length has the size of the padding. */
function frame(record: Uint8Array): Buffer {
  const padding = -record.length & 7;
  const bytes = Buffer.alloc(8 + record.length + padding);
  bytes.writeUInt32LE(record.length);
  if (padding > 0) bytes.writeUInt8(0x80 | padding, 7);
  bytes.set(record, 8);
  return bytes;
}

/** A log in which one committed entry adds each member, followed by a snapshot record. */
export function encodeEtcdWal(state: EtcdRaftState, self: MemberId): Buffer {
  const { members, index, term } = state;
  const ids = members.map(({ id }) => id);
  const frames = [frame(message(recordTypes.checksum, 0))];
  let checksum = 0;
  const append = (type: number, data: Uint8Array): void => {
    checksum = crc32c(data, checksum);
    frames.push(frame(message(type, checksum, data)));
  };
  append(recordTypes.metadata, message(self, state.clusterId));
  append(recordTypes.snapshot, message(0, 0));
  for (const [position, member] of members.entries()) {
    const change = message(0, addNode, member.id, memberJson(member));
    append(recordTypes.entry, message(confChangeEntry, term, position + 1, change));
  }
  const [vote = self] = ids;
  append(recordTypes.hardState, message(term, vote, index));
  // etcd 3.7 reads the voters only from this record. etcd 3.4 ignores the field.
  append(recordTypes.snapshot, message(index, term, confState(state)));
  return Buffer.concat(frames);
}

/**
 * Encodes a hard state as a frame that continues an existing log.
 * @param checksum - the checksum of the log's last record
 */
export function encodeEtcdHardState(
  { term, vote, commit }: { readonly term: number; readonly vote: bigint; readonly commit: number },
  checksum: number,
): Buffer {
  const data = message(term, vote, commit);
  return frame(message(recordTypes.hardState, crc32c(data, checksum), data));
}

interface V2Tree {
  readonly [name: string]: V2Tree | string;
}

function v2Node(path: string, content: V2Tree | string): object {
  if (typeof content === 'string') return { Path: path, Value: content };
  const children = Object.entries(content).map(([name, child]) => [name, v2Node(`${path}/${name}`, child)]);
  return { Path: path || '/', Children: Object.fromEntries(children) };
}

/** The `.snap` file. It contains the v2 store, from which etcd 3.4 and 3.5 read the members. */
export function encodeEtcdRaftSnapshot(state: EtcdRaftState): Uint8Array {
  const members = Object.fromEntries(
    state.members.map(({ id, peerUrls }) => [
      formatHexId(id),
      { raftAttributes: JSON.stringify({ peerURLs: peerUrls }) },
    ]),
  );
  const removed = state.removed && {
    removed_members: Object.fromEntries(state.removed.map((id) => [formatHexId(id), ''])),
  };
  // /0 describes the cluster, and /1 has the keys of the v2 API.
  const store = {
    Root: v2Node('', { 0: { members, ...removed }, 1: {} }),
    CurrentIndex: state.index,
    CurrentVersion: 2,
  };
  const snapshot = message(Buffer.from(JSON.stringify(store)), message(confState(state), state.index, state.term));
  return message(crc32c(snapshot), snapshot);
}
