import type { Clock } from '../clock.ts';
import { ClusterError, hasCode, messageOf } from '../errors.ts';
import type { Logger } from '../logger.ts';
import { formatHexId, type MemberId } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import type { PeerNetwork } from '../peers/network.ts';
import { type DataIdMap, type DataIdStore, dataIdsFromJson, dataIdsToJson } from './data/ids.ts';
import type { KnownMembers, MemberLookup, MembersState } from './known-members.ts';

const topic = 'introduction';
const againMsMin = 10;
const maxAgainMs = 250;
const quietMs = 2000;

interface DataIdCheckOptions {
  readonly self: Pick<Member, 'id' | 'name'>;
  readonly data: string;
  readonly dataIds: DataIdStore;
  /** Whether this member has already participated in raft, or its data has no id, as after a restore. */
  readonly hasRun: boolean;
  readonly state: MembersState;
  readonly knownMembers: Pick<KnownMembers, 'findMembers'>;
  readonly lookUpAnyCluster?: MemberLookup | undefined;
  readonly network: Pick<PeerNetwork, 'ask' | 'onRequest'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Prevents a member that lost its data from voting and acknowledging entries as if it still had them.
 *
 * Raft requires members that never forget. An empty data folder looks the same on a new member and on one whose disk
 * was replaced; only the other members know the difference. So each data folder has an id. Before a member with an
 * empty folder takes part for the first time, the other members must accept its id and store it:
 *
 *     m2 (new)      data 5f..  ->  m1, m3: accepted and stored               m2 takes part
 *     m2 (emptied)  data c1..  ->  m1 or m3: refused, m2 started with 5f..   m2 stops
 *
 * A member of a new cluster needs the acceptance of all others. Otherwise, members that lost their data could found a
 * new cluster while the member that still has its data is down. Once one member was accepted by all, the others need
 * only that member's acceptance. A joining member needs a majority of the others, because any two majorities have a
 * member in common.
 *
 * A founding member that is not participating yet has acknowledged nothing, and accepts any id from the others. It may
 * later learn that one of them has lost its data and has a new id. So an acceptance counts only if the ids that this
 * member knows have not changed since it asked.
 */
export class DataIdCheck {
  readonly #options: DataIdCheckOptions;
  /** For each member that has accepted this member: the data ids that were known here when the request was sent. */
  readonly #acceptedWith = new Map<MemberId, DataIdMap>();
  readonly #asking = new Set<MemberId>();
  /** The last error for each member that has not answered. */
  readonly #failures = new Map<MemberId, string>();
  #refusal: ClusterError | undefined;
  #isOver = false;

  constructor(options: DataIdCheckOptions) {
    this.#options = options;
    options.network.onRequest(topic, (from, request) => this.#answer(from, request));
  }

  /**
   * Resolves when this member may participate in raft.
   * @throws {@link ClusterError} `data-dir-refused` when it has lost its data
   */
  async admitted(): Promise<void> {
    const { dataIds, clock } = this.#options;
    const began = clock.now();
    let toldAt = began + quietMs;
    for (let againMs = againMsMin; ; againMs = Math.min(2 * againMs, maxAgainMs)) {
      const isLate = againMs === maxAgainMs;
      const others = await this.#others(isLate);
      const missing = others.filter(({ id }) => this.#acceptedWith.get(id) !== dataIds.members);
      const isAccepted = this.#isFounder ? missing.length === 0 : 2 * missing.length < others.length;
      if (isAccepted || dataIds.isConfirmed) return dataIds.confirm();
      // Founders that have already accepted this member are asked again, because one may have started since. Its answer
      // then suffices, even if a missing founder is gone.
      for (const member of isLate && this.#isBeginning ? others : missing) void this.#askMember(member);
      await new Promise<void>((resolve) => void clock.after(againMs, resolve));
      if (this.#refusal !== undefined) throw this.#refusal;
      if (this.#isOver) return new Promise(() => {});
      if (clock.now() < toldAt) continue;
      toldAt = clock.now() + 5 * quietMs;
      this.#warnOfMissing(missing);
    }
  }

  stop(): void {
    this.#isOver = true;
  }

  get #isFounder(): boolean {
    const { state, self } = this.#options;
    return state.members.membership.voters.includes(self.id);
  }

  /** The voters besides this member. */
  async #others(isLate: boolean): Promise<readonly Member[]> {
    const { state, self, knownMembers } = this.#options;
    // The member list may have changed since this member was added.
    const found = isLate && !this.#isFounder ? await knownMembers.findMembers() : [];
    const members = found.length > 0 ? found : state.members.list();
    return members.filter(({ id, isLearner }) => id !== self.id && !isLearner);
  }

  async #askMember(member: Member): Promise<void> {
    if (this.#asking.has(member.id)) return;
    this.#asking.add(member.id);
    const known = this.#options.dataIds.members;
    try {
      if (await this.#isAcceptedBy(member)) this.#acceptedWith.set(member.id, known);
      else this.#refusal ??= dataLost(this.#options.self, member);
    } catch (error) {
      // The member is not up or not ready yet, and is asked again.
      this.#failures.set(member.id, messageOf(error));
      if (hasCode(error, 'wrong-cluster')) this.#refusal ??= await this.#refusalOfOtherCluster(member);
    } finally {
      this.#asking.delete(member.id);
    }
  }

  /**
   * Recognizes a member that lost its data, although its peers report another cluster. After a restore or a change of
   * members, --initial-cluster no longer yields the cluster's id. A member that lost its data then acts as a founder of
   * another cluster, and only its name and address show who it was.
   */
  async #refusalOfOtherCluster(member: Member): Promise<ClusterError | undefined> {
    const { self, state, lookUpAnyCluster } = this.#options;
    if (!this.#isBeginning) return undefined;
    const ownUrls = state.members.member(self.id)?.peerUrls ?? [];
    const former = (await lookUpAnyCluster?.([member]))?.find(
      (one) => one.name === self.name && hasStarted(one) && one.peerUrls.some((url) => ownUrls.includes(url)),
    );
    return former === undefined ? undefined : knownToOtherCluster(former, member);
  }

  async #isAcceptedBy({ id }: Member): Promise<boolean> {
    const { network, data } = this.#options;
    const { admitted, hasBegun, members } = parse(await network.ask(id, topic, encode({ data })));
    if (admitted === true) await this.#learn(id, dataIdsFromJson(members), hasBegun);
    return admitted === true;
  }

  /** Whether this is a founding member that is not participating in raft yet. */
  get #isBeginning(): boolean {
    const { dataIds, hasRun } = this.#options;
    return this.#isFounder && !hasRun && !dataIds.isConfirmed;
  }

  /**
   * Stores the data ids from a member's response.
   * @param hasBegun - see #answer
   */
  #learn(from: MemberId, ids: DataIdMap, hasBegun: unknown): Promise<void> {
    const { dataIds } = this.#options;
    if (!this.#isBeginning) return dataIds.add(ids);
    if (hasBegun === true) return dataIds.confirm(ids);
    return dataIds.replace(hasBegun === false ? new Map([...ids].filter(([id]) => id === from)) : ids);
  }

  /**
   * Answers another member's introduction. The response's `hasBegun` has three states:
   * - true: all others have accepted this member, so it knows the founders' data ids
   * - false: this member is not participating yet
   * - absent: it runs with data that this check has not confirmed, as after a restore
   */
  async #answer(from: MemberId, request: Uint8Array): Promise<Uint8Array> {
    const { dataIds, data: own, self, state, logger } = this.#options;
    const { data } = parse(request);
    if (typeof data !== 'string' || data.length > 64) throw new ClusterError('invalid-argument', 'invalid data id');
    const isBeginning = this.#isBeginning;
    // Only a running member can tell whether a joining member has lost its data. The joining member retries.
    if (isBeginning && !state.members.membership.voters.includes(from))
      throw new ClusterError('member-not-found', `${formatHexId(from)} is not known here yet`);
    const hasBegun = dataIds.isConfirmed || (isBeginning ? false : undefined);
    const before = dataIds.members.get(from);
    // Without a recorded id, a member counts as new only if it has never announced its client URLs.
    const isNew = before === undefined && !hasStarted(state.members.member(from));
    const admitted = isBeginning || isNew || before === data;
    if (admitted) await dataIds.replace(new Map([[from, data]]));
    else {
      const name = state.members.member(from)?.name;
      logger.warn('refused a member that lost its data', { 'remote-peer-id': from, name, hint: replace(name) });
    }
    return encode({ admitted, hasBegun, members: dataIdsToJson(new Map([...dataIds.members, [self.id, own]])) });
  }

  #warnOfMissing(missing: readonly Member[]): void {
    const { logger } = this.#options;
    logger.warn('waiting for other members before this one starts for the first time', {
      missing: missing.map(
        ({ name, id }) => `${name || formatHexId(id)}: ${this.#failures.get(id) ?? 'no answer yet'}`,
      ),
      hint: this.#isFounder
        ? 'a new cluster starts when all members of --initial-cluster are up'
        : 'a member joins when a majority of the other members answers. If they are lost for good: quorate recover, or restart the one with the most recent data with --force-new-cluster',
    });
  }
}

/** A member announces its client URLs when it starts. */
const hasStarted = (member: Member | undefined): boolean => member !== undefined && member.clientUrls.length > 0;

const replace = (name: string | undefined): string => `quorate member replace ${name || 'NAME'}`;

const dataLost = ({ id, name }: Pick<Member, 'id' | 'name'>, by: Member): ClusterError =>
  new ClusterError(
    'data-dir-refused',
    `the data of ${name} is lost: member ${formatHexId(id)} has already been bootstrapped, according to ${by.name || formatHexId(by.id)}`,
    { id: formatHexId(id), name, hint: `start it with its previous data folder, or replace it: ${replace(name)}` },
  );

/** A lost data folder cannot be told apart from a cluster that is being rebuilt in place, so the hint covers both. */
const knownToOtherCluster = ({ id, name }: Member, by: Member): ClusterError =>
  new ClusterError(
    'data-dir-refused',
    `the data of ${name} is lost: ${by.name || formatHexId(by.id)} belongs to another cluster than these flags would create, and ${name} has already been bootstrapped there as member ${formatHexId(id)}`,
    {
      id: formatHexId(id),
      name,
      hint: `to create a new cluster, stop all members of the old one first. To rejoin the old one, start with the previous data folder, or run: ${replace(name)}`,
    },
  );

const encode = (content: Readonly<Record<string, unknown>>): Uint8Array => Buffer.from(JSON.stringify(content));

function parse(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  const found: unknown = JSON.parse(Buffer.from(bytes).toString());
  return typeof found === 'object' && found !== null ? { ...found } : {};
}
