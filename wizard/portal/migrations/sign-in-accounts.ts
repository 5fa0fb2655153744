// Portals before 0.3.0 recorded single sign-on accounts only in the store, and not in the history.

import type { AccessFacts } from '../../access/desired/facts.ts';
import { groupRoleEvents } from '../../access/desired/sign-in.ts';
import { resolveUser } from '../../access/desired/user.ts';
import type { NewAccessEvent } from '../../access/history/events.ts';
import { accountKey } from '../../access/records/people.ts';

/** Returns the events that add such accounts. Roles that have ended according to the log are not granted again. */
export function adoptionEvents(facts: AccessFacts): readonly NewAccessEvent[] {
  return [...(facts.records?.keys() ?? [])].flatMap((name) => {
    const user = resolveUser(facts, name, () => true);
    const { claim, record, logged } = user;
    if (claim?.owner !== 'sign-in' || claim.account !== undefined || record === undefined) return [];
    return groupRoleEvents(
      user,
      accountKey(record),
      record.roles.filter((role) => !logged.ended.has(role)),
    );
  });
}
