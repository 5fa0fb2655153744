import assert from 'node:assert';
import { type EndDate, endDateRole, parseEndDateRole } from '#cluster';
import type { AccessHistory } from '../../../../wizard/access/history/events.ts';
import type { PortalUser } from '../../../../wizard/access/records/people.ts';
import { noRevocations, type Revocations } from '../../../../wizard/access/records/revocations.ts';
import type { AccessStep } from '../../../../wizard/access/steps.ts';
import type { UsersAndRoles } from '../../../../wizard/access/users-and-roles.ts';
import type { Permission } from '../../../../wizard/members/client/permissions.ts';

/**
 * A cluster's users and roles, and Quorate's keys in it. Values are replaced and never changed, so a snapshot is a
 * shallow copy.
 */
export class FakeStore {
  users = new Map<string, readonly string[]>([['root', ['root']]]);
  roles = new Map<string, readonly Permission[]>([['root', []]]);
  records = new Map<string, PortalUser>();
  history: AccessHistory = [];
  revocations: Revocations = noRevocations;
  dates: readonly EndDate[] = [];

  snapshot(): FakeStore {
    const maps = { users: new Map(this.users), roles: new Map(this.roles), records: new Map(this.records) };
    return Object.assign(new FakeStore(), this, maps);
  }

  /** `etcdctl del --prefix /` */
  deleteKeys(): void {
    Object.assign(this, { records: new Map(), history: [], revocations: noRevocations });
  }

  read(): UsersAndRoles {
    const people = new Map([...this.records.keys()].map((name) => [name, this.users.get(name) ?? []]));
    return { users: new Map(this.users), roles: new Map(this.roles), people, dates: this.dates };
  }

  /** What the leader does, or a host of etcd. */
  endGrants(now: number, check: (step: AccessStep) => void): void {
    for (const { user, role } of this.dates.filter(({ endsAt }) => endsAt <= now)) {
      if (!this.users.get(user)?.includes(role)) continue;
      check({ does: 'take-role', user, role });
      this.take({ does: 'take-role', user, role });
    }
    this.dates = this.dates.filter(({ endsAt }) => endsAt > now);
  }

  take(step: AccessStep): void {
    const date = 'role' in step ? parseEndDateRole(step.role) : undefined;
    if (date === undefined) return void this.#change(step);
    const others = this.dates.filter((each) => endDateRole(each) !== endDateRole(date));
    this.dates = step.does === 'add-role' ? [...others, date] : others;
  }

  #change(step: AccessStep): void {
    const without = (user: string, role: string) => (this.users.get(user) ?? []).filter((each) => each !== role);
    switch (step.does) {
      case 'add-user':
        return void this.users.set(step.user, this.users.get(step.user) ?? []);
      case 'delete-user':
        return void this.users.delete(step.user);
      case 'give-role':
        assert(this.users.has(step.user) && this.roles.has(step.role), 'a missing user or role was granted');
        return void this.users.set(step.user, [...without(step.user, step.role), step.role].sort());
      case 'take-role':
        return void this.users.set(step.user, without(step.user, step.role));
      case 'add-role':
        return void this.roles.set(step.role, []);
      case 'delete-role':
        for (const user of this.users.keys()) this.users.set(user, without(user, step.role));
        return void this.roles.delete(step.role);
      default: {
        const others = (this.roles.get(step.role) ?? []).filter(({ key }) => key !== step.permission.key);
        this.roles.set(step.role, step.does === 'grant' ? [...others, step.permission] : others);
      }
    }
  }
}
