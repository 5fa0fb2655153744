import { ClusterError, hasCode } from '../errors.ts';
import type { Logger } from '../logger.ts';
import { formatHexId, type MemberId, noMember, type Revision, revision } from '../numbers.ts';
import { int64ToNumber } from '../wire/fields.ts';
import { etcdserverpb } from '../wire/generated/messages.js';
import type { KvHash } from './hash-kv.ts';

interface CorruptionOptions {
  readonly self: MemberId;
  readonly peers: () => readonly MemberId[];
  readonly hashKeys: (at: Revision) => Promise<KvHash>;
  readonly ask: AskPeer;
  /**
   * Asks a member to check its data file. The member stops if the file is damaged.
   * @throws {@link ClusterError} `store-damaged`, `timeout`
   */
  readonly verify: (member: MemberId) => Promise<unknown>;
  readonly linearize: () => Promise<void>;
  /** Raises the CORRUPT alarm for a member, or for member 0 when it is unclear whose data is wrong. */
  readonly raise: (member: MemberId) => void;
  readonly logger: Logger;
}

interface PeerHash {
  readonly id: MemberId;
  readonly hash: KvHash;
}

export class CorruptionChecker {
  readonly #options: CorruptionOptions;

  constructor(options: CorruptionOptions) {
    this.#options = options;
  }

  /**
   * Compares this member's data before it serves clients. The majority's data counts as correct, and peers that do not
   * answer are ignored.
   * @throws {@link ClusterError} `corrupt`
   */
  async atStart(): Promise<void> {
    const { self, logger } = this.#options;
    const { own, peers } = await this.#commonHashes();
    const comparable = peers.filter(({ hash }) => hash.compacted === own.compacted);
    const others = comparable.filter(({ hash }) => differs(own, hash));
    logger.info('compared the data with the other members', {
      revision: own.revision,
      compared: comparable.map(({ id }) => formatHexId(id)),
      differing: others.map(({ id }) => formatHexId(id)),
    });
    const suspects = minority([{ id: self, hash: own }, ...comparable]);
    if (!suspects.includes(self) && !suspects.includes(noMember)) return;
    const whose = others.map(({ id }) => formatHexId(id)).join(', ');
    throw new ClusterError(
      'corrupt',
      `the data of this member, ${formatHexId(self)}, differs from ${whose} at revision ${own.revision}`,
      {
        revision: own.revision,
        members: others.map(({ id }) => formatHexId(id)),
        hint: 'if most members agree, remove the others, empty their data folders and add them again; otherwise restore a snapshot',
      },
    );
  }

  /**
   * Compares the members' data, and raises the alarm where it differs. No alarm is raised if a damaged file explains
   * the difference, because the alarm would block the healthy members too.
   */
  async now(): Promise<void> {
    const { self, linearize, hashKeys, logger, raise } = this.#options;
    const { own, peers } = await this.#commonHashes();
    await linearize();
    const later = await hashKeys(revision(0));
    const suspects = [
      ...(later.revision === own.revision && differs(own, later) ? [self] : []),
      ...peers.filter(({ hash }) => isAhead(hash, later)).map(({ id }) => id),
      ...minority([{ id: self, hash: own }, ...peers.filter(({ hash }) => hash.compacted === own.compacted)]),
    ];
    if (suspects.length > 0 && (await this.#stopDamaged([self, ...peers.map(({ id }) => id)]))) return;
    for (const member of new Set(suspects)) {
      logger.error('the data of a member differs from the other members', {
        revision: own.revision,
        'compact-revision': own.compacted ?? -1,
        member: member === noMember ? 'unknown' : formatHexId(member),
        hashes: [{ id: self, hash: own }, ...peers].map(({ id, hash }) => `${formatHexId(id)}=${hash.hash}`),
      });
      raise(member);
    }
    logger.debug('compared the data of all members', { revision: own.revision, peers: peers.length });
  }

  /** Returns whether one of the members has found damage in its own data file. */
  async #stopDamaged(members: readonly MemberId[]): Promise<boolean> {
    const { verify, logger } = this.#options;
    const checks = members.map(async (id) => {
      try {
        await retryOnTimeout(() => verify(id));
        return false;
      } catch (error) {
        logger.warn("failed to verify a member's data file", { member: formatHexId(id), error });
        return hasCode(error, 'store-damaged');
      }
    });
    return (await Promise.all(checks)).includes(true);
  }

  /**
   * The hashes of all members at this member's revision. If a peer is behind, they are taken at that peer's revision.
   */
  async #commonHashes(): Promise<{ readonly own: KvHash; readonly peers: readonly PeerHash[] }> {
    const { hashKeys } = this.#options;
    const own = await hashKeys(revision(0));
    const peers = await this.#peerHashes(own.revision);
    const isInHistory = ({ hash }: PeerHash): boolean => hash.revision > (own.compacted ?? 1);
    const common = revision(Math.min(own.revision, ...peers.filter(isInHistory).map(({ hash }) => hash.revision)));
    const isAt = (at: Revision) => (peer: PeerHash) => peer.hash.revision === at;
    const atOwn = peers.filter(isAt(own.revision));
    // A peer that is behind must not hide a later difference between the others.
    if (common === own.revision || atOwn.some(({ hash }) => differs(own, hash))) return { own, peers: atOwn };
    return { own: await hashKeys(common), peers: (await this.#peerHashes(common)).filter(isAt(common)) };
  }

  /** Asks each peer for its hash. A peer that does not have the revision yet answers for its latest revision. */
  async #peerHashes(at: Revision): Promise<readonly PeerHash[]> {
    const { peers, ask, logger } = this.#options;
    const answers = peers().map(async (id) => {
      try {
        const hash = await askForHash(ask, id, at).catch((error: unknown) =>
          hasCode(error, 'future-revision') ? askForHash(ask, id, revision(0)) : Promise.reject(error),
        );
        return [{ id, hash }];
      } catch (error) {
        logger.info("failed to get a member's hash", { member: formatHexId(id), revision: at, error });
        return [];
      }
    });
    return (await Promise.all(answers)).flat();
  }
}

const differs = (a: KvHash, b: KvHash): boolean => a.compacted === b.compacted && a.hash !== b.hash;

/** Whether a peer's hash is newer than this member's state after a linearizable read, which indicates corruption. */
const isAhead = (hash: KvHash, current: KvHash): boolean =>
  hash.latest > current.latest || (hash.compacted ?? -1) > (current.compacted ?? -1);

/** The members whose hash differs from the majority's; member 0 when there is no majority. */
function minority(all: readonly PeerHash[]): readonly MemberId[] {
  const groups = grouped(all);
  if (groups.size === 1) return [];
  const most = [...groups.entries()].find(([, ids]) => ids.length > all.length / 2);
  if (most === undefined) return [noMember];
  return [...groups.entries()].filter(([hash]) => hash !== most[0]).flatMap(([, ids]) => ids);
}

function grouped(all: readonly PeerHash[]): ReadonlyMap<number, readonly MemberId[]> {
  const groups = new Map<number, MemberId[]>();
  for (const { id, hash } of all) groups.getOrInsert(hash.hash, []).push(id);
  return groups;
}

// Requests and responses between members about their hashes, as etcd's HashKV messages.

type AskPeer = (to: MemberId, request: Uint8Array) => Promise<Uint8Array>;

/**
 * Answers the peers' requests for hashes. Computes one hash at a time; a peer that repeats its request after a timeout
 * gets the hash that is being computed.
 */
export class HashKvResponder {
  readonly #hashKeys: (at: Revision) => Promise<KvHash>;
  #latest: { readonly at: Revision; readonly hash: Promise<KvHash> } | undefined;

  constructor(hashKeys: (at: Revision) => Promise<KvHash>) {
    this.#hashKeys = hashKeys;
  }

  /** @throws {@link ClusterError} `compacted`, `future-revision`, `stopped` */
  async answer(request: Uint8Array): Promise<Uint8Array> {
    const at = revision(int64ToNumber(etcdserverpb.HashKVRequest.decode(request).revision));
    const { hash, compacted = -1, latest, revision: upTo } = await this.#hashOf(at);
    const header = { revision: latest };
    return etcdserverpb.HashKVResponse.encode({
      header,
      hash,
      compactRevision: compacted,
      hashRevision: upTo,
    }).finish();
  }

  async #hashOf(at: Revision): Promise<KvHash> {
    const before = this.#latest;
    if (before?.at === at) return before.hash;
    const hash = (before?.hash ?? Promise.resolve()).catch(() => {}).then(() => this.#hashKeys(at));
    this.#latest = { at, hash };
    try {
      return await hash;
    } finally {
      // The result is not kept, because later requests are about a later state.
      if (this.#latest?.hash === hash) this.#latest = undefined;
    }
  }
}

/**
 * Maximum number of requests to a peer for one result: reading a million keys takes longer than one request's timeout.
 */
const maxAsks = 12;

/** @throws {@link ClusterError} the peer's own error, `connection-failed`, `timeout` */
async function askForHash(ask: AskPeer, peer: MemberId, at: Revision): Promise<KvHash> {
  const request = etcdserverpb.HashKVRequest.encode({ revision: at }).finish();
  return hashOf(await retryOnTimeout(() => ask(peer, request)));
}

async function retryOnTimeout<Result>(ask: () => Promise<Result>): Promise<Result> {
  for (let asked = 1; ; asked++) {
    try {
      return await ask();
    } catch (error) {
      if (asked === maxAsks || !hasCode(error, 'timeout')) throw error;
    }
  }
}

function hashOf(answer: Uint8Array): KvHash {
  const { hash, compactRevision, hashRevision, header } = etcdserverpb.HashKVResponse.decode(answer);
  const compacted = int64ToNumber(compactRevision);
  return {
    hash,
    revision: revision(int64ToNumber(hashRevision)),
    compacted: compacted < 0 ? undefined : revision(compacted),
    latest: revision(int64ToNumber(header?.revision)),
  };
}
