// Makes the restarts that the store records as owed, without an administrator. The hosts' job and the process beside
// local members share these rules.

import { ClusterError } from '#cluster';
import type { OwedRestart } from '../dir/owed-restarts.ts';
import { commandHolder, readRestartLock, replaceRestartLock } from '../members/client/restart-lock.ts';
import { WizardError } from '../util/errors/errors.ts';
import { formatNames } from '../util/format.ts';
import { again, poll } from '../util/poll.ts';
import { describeEndedGrant, endPassedGrants, readEndDates } from './end-dates.ts';
import {
  type ListedObservation,
  type SettledStore,
  type StoreSite,
  settleStoredRestarts,
} from './restarts/in-store.ts';
import { formatHolders } from './restarts/messages.ts';
import { owingMembers } from './restarts/settle.ts';

/** Watches end within this time of their date, while all members are healthy. */
export const closingTimeMs = 180_000;
/** A restart waits for the dates that follow within this time. */
const sharingMs = 60_000;
/** The leader goes last, so that there is only one election, but waits no longer than this after the date. */
const leaderWaitMs = 120_000;
/** A lock that has not changed for this long was left by a job that no longer runs. */
const abandonedMs = 240_000;
const startTimeoutMs = 120_000;
const pollMs = 1_000;

export interface Restarter {
  /** The members that it can restart. The first one's name stands for it in the lock. */
  readonly members: readonly string[];
  restart(member: string): Promise<void>;
  /** Keeps commands from changing the members meanwhile. */
  exclusively<Result>(work: () => Promise<Result>): Promise<Result>;
  now(): Date;
  did(text: string): void;
}

/** `waiting` ends automatically within a few minutes. `unhealthy` lasts until a member is repaired. */
export type RestartProgress = 'done' | 'waiting' | 'unhealthy';

const firstLossOf = (owed: readonly OwedRestart[]): number => Math.min(...owed.map(({ at }) => Date.parse(at)));

/**
 * Chooses the member to restart next. Pure.
 * @param dates - The end dates of the store, in Unix milliseconds.
 */
export function chooseRestart(
  { owed, members }: SettledStore,
  own: readonly string[],
  dates: readonly number[],
  now: number,
): RestartProgress | ListedObservation {
  const owing = members.filter(({ member }) => owed.some((entry) => owingMembers(entry, [member]).includes(member)));
  const [next] = owing
    .filter(({ member }) => own.includes(member))
    .sort((a, b) => Number(a.isLeader === true) - Number(b.isLeader === true));
  if (next === undefined) return 'done';
  if (!members.every(({ isHealthy }) => isHealthy)) return 'unhealthy';
  const first = firstLossOf(owed);
  if (dates.some((date) => date > now && date <= Math.min(first, now) + sharingMs)) return 'waiting';
  return next.isLeader === true && owing.length > 1 && now < first + leaderWaitMs ? 'waiting' : next;
}

export class UnattendedRestarts {
  /** Since when another job's lock has been seen unchanged. Clocks of other machines play no part. */
  #foreignLock: { readonly revision: number; readonly seenAt: number } | undefined;

  /**
   * Ends the grants whose date has passed. It then restarts the next member that owes it, if all are healthy and no
   * other job restarts one. Call it again until it returns `done`.
   * @throws {@link WizardError} `unhealthy` if the member does not come back.
   * @throws {@link ClusterError} if a request to the store fails.
   */
  async advance(site: StoreSite, restarter: Restarter): Promise<RestartProgress> {
    const { client, signal } = site;
    const choose = async (): Promise<SettledStore & { next: RestartProgress | ListedObservation }> => {
      // One time for both, so that a date which passes meanwhile still counts as one to wait for.
      const now = restarter.now();
      for (const grant of await endPassedGrants(client, now, signal)) restarter.did(describeEndedGrant(grant));
      const settled = await settleStoredRestarts(site);
      const dates = settled.owed.length === 0 ? [] : (await readEndDates(client, signal)).map(({ endsAt }) => endsAt);
      return { ...settled, next: chooseRestart(settled, restarter.members, dates, now.getTime()) };
    };
    const { next, members } = await choose();
    if (members.length === 0) return 'done';
    const lock = await readRestartLock(client, signal);
    const [name = ''] = restarter.members;
    const isForeign =
      lock?.holder !== name && [commandHolder, ...members.map(({ member }) => member)].includes(lock?.holder ?? '');
    if (lock !== undefined && isForeign && !this.#isAbandoned(lock.revision, restarter.now()))
      return next === 'done' ? 'done' : 'waiting';
    if (typeof next === 'string') {
      if (lock !== undefined) await replaceRestartLock(client, lock, undefined, signal);
      return next;
    }
    return restarter.exclusively(async (): Promise<RestartProgress> => {
      const taken = await replaceRestartLock(client, lock, name, signal);
      if (taken === undefined) return 'waiting';
      // Another member may have been restarted or lost while this job waited.
      const again = await choose();
      if (typeof again.next !== 'string') await restartAndWait(site, restarter, again.next.member, again.owed);
      // After a failure the lock stays, and this job releases it on its next run.
      await replaceRestartLock(client, taken, undefined, signal);
      return 'waiting';
    });
  }

  #isAbandoned(revision: number, now: Date): boolean {
    if (this.#foreignLock?.revision !== revision) this.#foreignLock = { revision, seenAt: now.getTime() };
    return now.getTime() - this.#foreignLock.seenAt > abandonedMs;
  }
}

async function restartAndWait(
  site: StoreSite,
  restarter: Restarter,
  member: string,
  owed: readonly OwedRestart[],
): Promise<void> {
  await restarter.restart(member);
  const restarted = { member, ids: owed.map(({ id }) => id) };
  await poll({ intervalMs: pollMs, timeoutMs: startTimeoutMs, signal: site.signal }, async (isLate) => {
    const settled = await settleStoredRestarts(site, restarted).catch((error: unknown) =>
      error instanceof ClusterError && !site.signal.aborted ? undefined : Promise.reject(error),
    );
    const down = settled?.members.flatMap((each) => (each.isHealthy ? [] : each.member)) ?? [member];
    if (down.length === 0) return undefined;
    if (isLate())
      throw new WizardError('unhealthy', `not healthy after the restart of ${member}: ${formatNames(down)}`);
    return again;
  });
  const users = owed.flatMap((entry) => entry.users).map((user) => ({ user }));
  restarter.did(`restarted ${member}, which closed the watches of ${formatHolders(users)}`);
}
