// Makes running etcd members save a Raft snapshot, after which they no longer replay the log entries before it.
//
// etcd has no request for that. A member saves one after every `snapshot-count` entries, by default 100,000 in 3.5 and
// 10,000 in 3.6. So this appends entries that change nothing, which needs no restart and no temporary setting.

import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import type { Session } from '../../dir/session.ts';
import { clientUrl, type Member } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { formatNames } from '../../util/format.ts';
import { fetchPage } from './pages.ts';
import { slowMemberTimeoutMs } from './survey.ts';
import { rootTls } from './versions.ts';

type Site = Pick<Session, 'dir' | 'signal' | 'report'>;

/** Far below the 5,000 unapplied entries at which etcd rejects its clients' requests. */
const maxInFlight = 100;
const entriesPerRound = 2_500;
const entriesPerReport = 25_000;
const maxEntries = 2_000_000;
const maxFailedRounds = 5;
const retryMs = 1_000;

/** How many Raft snapshots the member has saved since it started. Undefined if it does not say. */
async function countSnapshots({ dir, signal }: Site, member: Member): Promise<number | undefined> {
  const tls = await rootTls(dir);
  const url = `${clientUrl(member)}/metrics`;
  const page = await withTimeout(slowMemberTimeoutMs, signal, (late) => fetchPage(url, tls, late)).catch(
    () => undefined,
  );
  signal.throwIfAborted();
  const [, count] = /^etcd_snap_fsync_duration_seconds_count (\S+)$/m.exec(page?.body ?? '') ?? [];
  return count === undefined ? undefined : Number(count);
}

/**
 * Appends a round of entries. etcd passes a request for the alarms through its log, also when its quota is used up.
 * @returns The error that ended the round early, such as an election.
 */
async function appendEntries(client: EtcdClient, signal: AbortSignal): Promise<ClusterError | undefined> {
  const append = async (): Promise<void> => {
    for (let count = 0; count < entriesPerRound / maxInFlight; count++) await client.alarms({ signal });
  };
  const outcomes = await Promise.allSettled(Array.from({ length: maxInFlight }, append));
  signal.throwIfAborted();
  const failure: unknown = outcomes.find((outcome) => outcome.status === 'rejected')?.reason;
  if (failure === undefined || failure instanceof ClusterError) return failure;
  throw failure;
}

const unconfirmedError = (members: readonly Member[], why: string, hint: string): WizardError =>
  new WizardError('unhealthy', `no Raft snapshot of ${formatNames(members.map(({ name }) => name))} was seen: ${why}`, {
    hint: `${hint}; then run the same command again`,
  });

/** Remembers how many snapshots each member had when it was first asked. */
class SnapshotWatch {
  /** The members that have not saved a snapshot since. */
  waiting: readonly Member[];
  readonly #site: Site;
  readonly #initial = new Map<Member, number>();

  constructor(site: Site, members: readonly Member[]) {
    this.#site = site;
    this.waiting = members;
  }

  /** @returns Whether all members responded. */
  async update(): Promise<boolean> {
    const asked = this.waiting;
    const counts = await mapConcurrent(asked, (member) => countSnapshots(this.#site, member));
    this.waiting = asked.filter((member, at) => !this.#hasGrown(member, counts[at]));
    return !counts.includes(undefined);
  }

  #hasGrown(member: Member, count: number | undefined): boolean {
    if (count === undefined) return false;
    // The count begins again at 0 if the member restarts.
    const initial = Math.min(count, this.#initial.get(member) ?? count);
    this.#initial.set(member, initial);
    return count > initial;
  }
}

/**
 * Returns once each of these members has saved a new Raft snapshot.
 * @throws {@link WizardError} `unhealthy` if one does not.
 */
export async function saveRaftSnapshots(site: Site, client: EtcdClient, members: readonly Member[]): Promise<void> {
  const { signal, report } = site;
  const watch = new SnapshotWatch(site, members);
  let failedRounds = 0;
  for (let appended = 0; appended < maxEntries; appended += entriesPerRound) {
    const haveResponded = await watch.update();
    if (watch.waiting.length === 0) return;
    if (appended > 0 && appended % entriesPerReport === 0) report.progress(`appended ${appended} empty log entries`);
    const failure = haveResponded ? (await appendEntries(client, signal))?.message : "the metrics can't be read";
    failedRounds = failure === undefined ? 0 : failedRounds + 1;
    if (failure === undefined) continue;
    if (failedRounds === maxFailedRounds)
      throw unconfirmedError(watch.waiting, failure, 'wait until all members are healthy');
    await delay(retryMs, undefined, { signal });
  }
  throw unconfirmedError(watch.waiting, `${maxEntries} log entries were too few`, 'apply a lower snapshot-count');
}
