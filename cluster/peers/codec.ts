// Encodes and decodes raft messages. Encoding allocates only the buffer that is sent. Decoding
// copies nothing: the data are views into the received buffer.

import { ClusterError } from '../errors.ts';
import { type Index, index, type MemberId, type Term, term } from '../numbers.ts';
import type { Entry, EntryKind, Message, SnapshotMetadata } from '../raft/types.ts';
import { bigIntToLong, int64ToNumber, type ProtoInt64, toMemberId } from '../wire/fields.ts';
import { quorate } from '../wire/generated/messages.js';
import { encodeWithSharedWriter } from '../wire/shared-writer.ts';

type Fields = quorate.PeerMessage.$Properties;

/** A kind's position in this list is its number in peer.proto. */
const kinds: readonly Message['kind'][] = [
  'append',
  'append-reply',
  'heartbeat',
  'heartbeat-reply',
  'vote',
  'vote-reply',
  'pre-vote',
  'pre-vote-reply',
  'snapshot',
  'timeout-now',
  'propose',
  'read-index',
  'read-index-reply',
  'transfer-leader',
  'propose-membership',
  'commit',
];
const entryKinds: readonly EntryKind[] = ['command', 'empty', 'membership'];

const noBytes = new Uint8Array();
const indexOf = (field: Fields['index']): Index => index(int64ToNumber(field));
const termOf = (field: Fields['term']): Term => term(int64ToNumber(field));

export const encodeBatch = (messages: readonly Message[]): Uint8Array =>
  encodeWithSharedWriter(quorate.PeerBatch, { messages: messages.map(fieldsOf) });

function fieldsOf(message: Message): Fields {
  const { term } = message;
  const kind = kinds.indexOf(message.kind);
  switch (message.kind) {
    case 'append': {
      const { prevIndex, prevTerm, commit } = message;
      return { kind, term, prevIndex, prevTerm, commit, fencing: true, entries: message.entries.map(entryFields) };
    }
    case 'heartbeat':
      return { kind, term, commit: message.commit, context: message.context, fencing: true };
    case 'snapshot':
      return { kind, term, mark: snapshotMetadataToProto(message.mark) };
    case 'propose':
      return term === 0 ? { kind, term, data: [...message.data] } : { kind, term, fencedData: [...message.data] };
    case 'propose-membership':
      return { kind, term, data: [message.data] };
    case 'transfer-leader':
      return { kind, term, transferee: bigIntToLong(message.transferee) };
    default:
      return { ...message, kind };
  }
}

const entryFields = (entry: Entry): quorate.PeerEntry.$Properties => ({
  term: entry.term,
  kind: entryKinds.indexOf(entry.kind),
  data: entry.data,
});

/**
 * Decodes a batch. `from` and `to` come from the stream, where they were verified.
 * @throws {@link ClusterError} `invalid-argument` when the bytes are not a batch, or come from a later version
 */
export function decodeBatch(bytes: Uint8Array, from: MemberId, to: MemberId): readonly Message[] {
  try {
    return quorate.PeerBatch.decode(bytes).messages.map((fields) => messageOf(fields, from, to));
  } catch (cause) {
    if (cause instanceof ClusterError) throw cause;
    throw new ClusterError('invalid-argument', `cannot decode a batch of ${bytes.length} bytes`, { cause });
  }
}

function messageOf(fields: Fields, from: MemberId, to: MemberId): Message {
  const term = termOf(fields.term);
  const kind = kinds[fields.kind ?? 0];
  const rejected = fields.rejected ?? false;
  const context = int64ToNumber(fields.context);
  switch (kind) {
    case 'append': {
      const prevIndex = indexOf(fields.prevIndex);
      const entries = (fields.entries ?? []).map((entry, at) => entryOf(entry, index(prevIndex + 1 + at)));
      const prevTerm = termOf(fields.prevTerm);
      return { kind, from, to, term, prevIndex, prevTerm, entries, commit: indexOf(fields.commit) };
    }
    case 'append-reply': {
      const hintIndex = indexOf(fields.hintIndex);
      const hintTerm = termOf(fields.hintTerm);
      return { kind, from, to, term, rejected, index: indexOf(fields.index), hintIndex, hintTerm };
    }
    case 'commit':
      return { kind, from, to, term, lastIndex: indexOf(fields.lastIndex), lastTerm: termOf(fields.lastTerm) };
    case 'heartbeat':
      return { kind, from, to, term, commit: indexOf(fields.commit), context };
    case 'heartbeat-reply':
    case 'read-index':
      return { kind, from, to, term, context };
    case 'read-index-reply':
      return { kind, from, to, term, context, index: indexOf(fields.index) };
    case 'vote':
    case 'pre-vote': {
      const lastIndex = indexOf(fields.lastIndex);
      const lastTerm = termOf(fields.lastTerm);
      return { kind, from, to, term, lastIndex, lastTerm, transfer: fields.transfer ?? false };
    }
    case 'vote-reply':
    case 'pre-vote-reply': {
      const commit = indexOf(fields.commit);
      const commitTerm = termOf(fields.commitTerm);
      return { kind, from, to, term, rejected, commit, commitTerm };
    }
    case 'snapshot':
      return { kind, from, to, term, mark: snapshotMetadataFromProto(fields.mark) };
    case 'timeout-now':
      return { kind, from, to, term };
    case 'propose':
      return { kind, from, to, term, data: (term === 0 ? fields.data : fields.fencedData) ?? [] };
    case 'propose-membership':
      return { kind, from, to, term, data: fields.data?.[0] ?? noBytes };
    case 'transfer-leader':
      return { kind, from, to, term, transferee: toMemberId(fields.transferee) };
    default:
      throw new ClusterError('invalid-argument', `unknown message kind ${fields.kind}`, { kind: fields.kind });
  }
}

function entryOf(fields: quorate.PeerEntry.$Properties, at: Index): Entry {
  const kind = entryKinds[fields.kind ?? 0];
  if (kind === undefined) {
    throw new ClusterError('invalid-argument', `unknown entry kind ${fields.kind}`, { kind: fields.kind });
  }
  return { index: at, term: termOf(fields.term), kind, data: fields.data ?? noBytes };
}

/** Approximate size on the wire, for limits. */
export function bytesOfMessage(message: Message): number {
  const overhead = 32;
  if (message.kind === 'append') return message.entries.reduce((sum, { data }) => sum + data.length + 16, overhead);
  if (message.kind === 'propose') return message.data.reduce((sum, data) => sum + data.length + 8, overhead);
  if (message.kind === 'propose-membership') return overhead + message.data.length;
  return overhead;
}

type MarkFields = quorate.PeerMark.$Properties;

const idsOf = (ids: readonly ProtoInt64[] | null | undefined): readonly MemberId[] =>
  (ids ?? []).map((id) => toMemberId(id));

export const snapshotMetadataToProto = ({ index: at, term: atTerm, membership }: SnapshotMetadata): MarkFields => ({
  index: at,
  term: atTerm,
  voters: membership.voters.map(bigIntToLong),
  outgoing: membership.outgoing.map(bigIntToLong),
  learners: membership.learners.map(bigIntToLong),
});

export const snapshotMetadataFromProto = (fields: MarkFields | null | undefined): SnapshotMetadata => ({
  index: index(int64ToNumber(fields?.index)),
  term: term(int64ToNumber(fields?.term)),
  membership: {
    voters: idsOf(fields?.voters),
    outgoing: idsOf(fields?.outgoing),
    learners: idsOf(fields?.learners),
  },
});
