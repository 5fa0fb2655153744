// The leader revokes roles at their end dates. It appends the commands that an administrator would send, so
// applying them needs no clock.

import { decodeCommand, encodeCommand, type ProposalId } from '../apply/command.ts';
import type { Auth } from '../auth/auth.ts';
import { rootUserName } from '../auth/changes.ts';
import type { Cancel, Clock } from '../clock.ts';
import type { Driver } from '../driver/driver.ts';
import type { Logger } from '../logger.ts';
import type { Action } from '../operations/action.ts';
import type { EndDate } from '../operations/end-dates.ts';
import type { Entry } from '../raft/types.ts';
import type { ClusterTime } from './cluster-time.ts';

interface ExpiryParts {
  readonly auth: Pick<Auth, 'endDates' | 'revision' | 'user'>;
  readonly driver: Pick<Driver, 'leadership' | 'unappliedEntries' | 'append'>;
  readonly time: Pick<ClusterTime, 'now' | 'remember' | 'stop'>;
  readonly clock: Pick<Clock, 'every'>;
  readonly logger: Logger;
  nextId(): ProposalId;
}

/** Each batch makes the writes in flight repeat their permission check, so there is a pause between batches. */
const checkMs = 250;
const maxGrantsPerCheck = 1_000;

/** The users and roles whose entries these commands change. */
function changedNames(entries: readonly Entry[]) {
  const [users, roles] = [new Set<string>(), new Set<string>()];
  for (const { kind, data, index } of entries) {
    if (kind === 'empty') continue;
    const { action } = decodeCommand(data, index);
    if (action.kind === 'role-delete') roles.add(action.role);
    else if (action.kind === 'user-grant-role' || action.kind === 'user-revoke-role') users.add(action.user);
  }
  return { users, roles };
}

export class GrantExpiry {
  readonly #parts: ExpiryParts;
  #cancel: Cancel = () => {};

  constructor(parts: ExpiryParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#cancel = this.#parts.clock.every(checkMs, () => this.#check());
  }

  stop(): void {
    this.#cancel();
    this.#parts.time.stop();
  }

  /**
   * This must not wait for anything: the commands have to follow the very entries that it has examined. A renewal then
   * either precedes them and prevents them, or follows them and grants the role again.
   */
  #check(): void {
    const { auth, driver, time, nextId } = this.#parts;
    if (auth.endDates.size === 0 || driver.leadership.role !== 'leader') {
      time.remember();
      return;
    }
    const now = time.now();
    if (now === undefined || now < auth.endDates.earliest) return;
    const unapplied = driver.unappliedEntries();
    if (unapplied === undefined) return;
    const changed = changedNames(unapplied);
    const due = [...auth.endDates.passed(now)]
      .filter(([name, { user }]) => !changed.roles.has(name) && !changed.users.has(user))
      .slice(0, Math.max(0, maxGrantsPerCheck - changed.roles.size));
    // The date is deleted last, so that the next leader finishes the work if only a part is committed.
    const actions = due.flatMap(([name, date]): Action[] => [
      ...(this.#isHeld(date) ? [{ kind: 'user-revoke-role', user: date.user, role: date.role } as const] : []),
      { kind: 'role-delete', role: name },
    ]);
    const caller = { user: rootUserName, authRevision: auth.revision };
    if (!driver.append(actions.map((action) => encodeCommand({ proposal: nextId(), caller, action })))) return;
    for (const [, date] of due) if (this.#isHeld(date)) this.#log(date);
  }

  #isHeld({ user, role }: EndDate): boolean {
    return this.#parts.auth.user(user)?.roles.includes(role) === true;
  }

  #log({ user, role, endsAt }: EndDate): void {
    this.#parts.logger.info('revoking a role at its end date', { user, role, until: new Date(endsAt).toISOString() });
  }
}
