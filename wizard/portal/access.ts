// Reads and changes users and roles from the running portal, which has the access history but no plan.

import pLimit from 'p-limit';
import { byName } from '../access/desired/facts.ts';
import { hasEnded } from '../access/desired/user.ts';
import { type NameClaim, summarizeHistory } from '../access/history/log.ts';
import { endsGrants } from '../access/probes/end-dates.ts';
import { predatesRemoval, timeAfterRemovals } from '../access/records/revocations.ts';
import { oweInStore, readStoredRestarts, settleStoredRestarts } from '../access/restarts/in-store.ts';
import { flattenPhases } from '../access/steps.ts';
import { type AccessSite, findPendingUsers, syncAccess } from '../access/sync.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import type { PortalBase } from './base.ts';

const timeoutMs = 60_000;

export class PortalAccess {
  /** Runs one change of access at a time, so that an earlier change can't grant what a later one has revoked. */
  readonly exclusively = pLimit(1);
  readonly #context: PortalBase;

  constructor(context: PortalBase) {
    this.#context = context;
  }

  /**
   * Returns the portal as the site of an access update.
   * @param synchronizes - Whether to merge the history with the store's copy first, which reads all events.
   */
  async site(synchronizes: boolean): Promise<AccessSite> {
    const { history, register } = this.#context;
    const { store, tls } = await this.#context.connection();
    const signal = AbortSignal.timeout(timeoutMs);
    const now = this.#context.now();
    const revocations = await register.revocations();
    return {
      client: store.client,
      store,
      now,
      signal,
      read: async () => ({
        plan: undefined,
        log: summarizeHistory(synchronizes ? await history.synchronize() : history.events),
        isLogCurrent: true,
        removals: byName(revocations.users),
      }),
      async oweRestart(users, change) {
        const { client } = store;
        // Only the included store ends grants, and it also cancels their watches.
        const found = await mapConcurrent(client.endpoints, (endpoint) => endsGrants(endpoint, tls, signal));
        if (found.includes(true)) return change();
        const result = await oweInStore(client, { users, lostAt: now, signal }, change);
        // The next check of watches repeats this, and the change still has to be logged.
        await settleStoredRestarts({ client, tls, signal }).catch(() => {});
        return result;
      },
      record: (events) => history.record(events, timeAfterRemovals(events, revocations, now)),
    };
  }

  /** Returns who owns a user name according to the history, or undefined if the name is free. */
  async claimTo(name: string): Promise<NameClaim | undefined> {
    const { history, register } = this.#context;
    const claim = summarizeHistory(history.events).users.get(name)?.claim;
    return claim === undefined || predatesRemoval({ name, at: claim.at }, await register.revocations())
      ? undefined
      : claim;
  }

  /** Returns the users whose watches may outlast their access, as last observed by `checkWatches`. */
  async usersWithWatches(): Promise<readonly string[]> {
    const { store } = await this.#context.connection();
    const stored = await readStoredRestarts(store.client, AbortSignal.timeout(timeoutMs));
    return [...new Set(stored.flatMap(({ entry }) => entry.users))];
  }

  /**
   * Clears the owed restarts of the members that have restarted, or that have no watches.
   * @throws {@link ClusterError}
   */
  async checkWatches(): Promise<void> {
    const { store, tls } = await this.#context.connection();
    await settleStoredRestarts({ client: store.client, tls, signal: AbortSignal.timeout(timeoutMs) });
  }

  /** Whether any grant has passed its end date. It sends no request to the store. */
  get hasOverdueGrants(): boolean {
    const now = this.#context.now();
    return this.#context.history.openGrants.some((grant) => hasEnded(grant, now));
  }

  /**
   * Revokes expired roles, and repeats the decisions that a restore has undone.
   * @throws {@link ClusterError}
   */
  enforce(): Promise<void> {
    const { log } = this.#context;
    return this.exclusively(async () => {
      const site = await this.site(true);
      const users = await findPendingUsers(site);
      if (users.length > 0) {
        const { update, expired } = await syncAccess(site, { level: 'decisions', users });
        for (const { user, role } of expired) log('role expired', { name: user, role });
        const changed = new Set(flattenPhases(update.phases).flatMap((step) => ('user' in step ? step.user : [])));
        for (const { user } of expired) changed.delete(user);
        for (const name of changed) log('reconciled roles', { name });
      }
    });
  }
}
