import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError, hasCode, messageOf } from '../errors.ts';
import { unreadableFileError } from '../log/failures.ts';
import type { Log } from '../log/log.ts';
import { nodeDisk } from '../log/node-disk.ts';
import { index, type MemberId, memberId, noMember, term } from '../numbers.ts';
import type { OnSnapshotProgress, PeerNetwork } from '../peers/network.ts';
import type { HardState, SnapshotMetadata } from '../raft/types.ts';
import { verifyStoreFile } from '../store/index.ts';
import type { StateMachine } from './machine.ts';

const stateFile = (mark: SnapshotMetadata) => `received-${mark.index}.db`;
const receivedFile = /^received-(\d+)\.db$/;
const markFile = 'installing.json';

/**
 * Transfers copies of the state between members. An installation replaces both state and log, so the snapshot's
 * metadata is stored until both are replaced. A member that is interrupted in between completes the installation at its
 * next start:
 *
 *   keep      received-INDEX.db is ready; raft decides whether to install it
 *   install   write installing.json; state <- received-INDEX.db; log <- mark; remove installing.json
 */
export class SnapshotFiles {
  readonly #outgoing: string;
  readonly #incoming: string;
  readonly #machine: StateMachine;
  readonly #log: Log;
  #copies = 0;
  #underWay = 0;

  constructor(folder: string, machine: StateMachine, log: Log) {
    this.#outgoing = join(folder, 'outgoing');
    this.#incoming = join(folder, 'incoming');
    this.#machine = machine;
    this.#log = log;
  }

  get underWay(): number {
    return this.#underWay;
  }

  async send(to: MemberId, network: PeerNetwork, onProgress?: OnSnapshotProgress): Promise<void> {
    this.#copies += 1;
    this.#underWay += 1;
    const file = join(this.#outgoing, `${this.#copies}.db`);
    try {
      await mkdir(this.#outgoing, { recursive: true, mode: 0o700 });
      await this.#machine.withSnapshot(file, async (source, at) => {
        const atTerm = this.#log.term(at);
        if (atTerm === undefined)
          throw new ClusterError('snapshot-damaged', `the log no longer knows the term of entry ${at}`, { index: at });
        const membership = this.#machine.membershipAt(at);
        await network.sendSnapshot(to, { index: at, term: atTerm, membership }, source, onProgress);
      });
    } finally {
      this.#underWay -= 1;
      await rm(file, { force: true });
    }
  }

  /**
   * Stores a received snapshot. A damaged file is refused here, because a failed installation would stop this member.
   */
  async keep(mark: SnapshotMetadata, file: string): Promise<void> {
    await verifyStoreFile(file).catch((cause: unknown) => {
      if (!hasCode(cause, 'store-damaged')) throw cause;
      throw new ClusterError('snapshot-damaged', `the sender's data file may be damaged: ${messageOf(cause)}`, {
        cause,
      });
    });
    await mkdir(this.#incoming, { recursive: true, mode: 0o700 });
    await rename(file, join(this.#incoming, stateFile(mark)));
  }

  async install(mark: SnapshotMetadata, hardState: HardState): Promise<void> {
    const intent = join(this.#incoming, markFile);
    await writeFile(`${intent}.new`, encodeMark(mark), { mode: 0o600, flush: true });
    await rename(`${intent}.new`, intent);
    await nodeDisk.syncFolder(this.#incoming);
    await nodeDisk.syncFolder(dirname(this.#incoming));
    await this.#machine.replaceBy(join(this.#incoming, stateFile(mark)), mark);
    await this.#log.reset(mark, hardState);
    await this.#forget(mark);
  }

  /** Completes an interrupted installation. Call at start, before raft reads the log. */
  async finishInterrupted(): Promise<void> {
    const mark = await this.#interrupted();
    if (mark !== undefined && this.#log.term(mark.index) !== mark.term) {
      const own = this.#log.hardState();
      const file = join(this.#incoming, stateFile(mark));
      if (this.#machine.appliedIndex < mark.index) await this.#machine.replaceBy(file, mark);
      const newer = mark.term > own.term;
      await this.#log.reset(mark, {
        term: newer ? mark.term : own.term,
        vote: newer ? noMember : own.vote,
        commit: mark.index,
      });
    }
    await rm(this.#incoming, { recursive: true, force: true });
    await rm(this.#outgoing, { recursive: true, force: true });
  }

  async #interrupted(): Promise<SnapshotMetadata | undefined> {
    const path = join(this.#incoming, markFile);
    try {
      return decodeMark(await readFile(path, 'utf8'));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw unreadableFileError(path, error);
    }
  }

  /** Removes the files of a finished installation and of older snapshots; a newer one may have arrived meanwhile. */
  async #forget(installed: SnapshotMetadata): Promise<void> {
    await rm(join(this.#incoming, markFile), { force: true });
    for (const name of await readdir(this.#incoming)) {
      const at = receivedFile.exec(name)?.[1];
      if (at !== undefined && Number(at) <= installed.index) await rm(join(this.#incoming, name), { force: true });
    }
  }
}

const encodeMark = (mark: SnapshotMetadata): string =>
  JSON.stringify({
    index: mark.index,
    term: mark.term,
    voters: mark.membership.voters.map(String),
    outgoing: mark.membership.outgoing.map(String),
    learners: mark.membership.learners.map(String),
  });

function decodeMark(text: string): SnapshotMetadata {
  const {
    index: at,
    term: atTerm,
    ...membership
  } = JSON.parse(text) as Record<string, number> & Record<'voters' | 'outgoing' | 'learners', string[]>;
  if (![at, atTerm].every(Number.isSafeInteger)) throw new TypeError('the index or term is missing');
  const ids = (texts: readonly string[]) => texts.map((id) => memberId(BigInt(id)));
  return {
    index: index(Number(at)),
    term: term(Number(atTerm)),
    membership: {
      voters: ids(membership.voters),
      outgoing: ids(membership.outgoing),
      learners: ids(membership.learners),
    },
  };
}
