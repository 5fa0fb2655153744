// Derives from the access history who had which role, and when. The functions are pure.

import { hasPassed } from '../../plan/until.ts';
import type { AccessEvent, AccessHistory } from './events.ts';

/** A period in which a user had a role. A change of the grant's end date or source starts a new period. */
export interface RoleGrant {
  readonly user: string;
  readonly role: string;
  readonly from: string;
  readonly grantedBy: string;
  readonly source: string;
  readonly reason: string | undefined;
  /** The end date that was set for the grant, if any. */
  readonly until: string | undefined;
  /** When the period actually ended. Undefined while the user still has the role. */
  readonly to: string | undefined;
  readonly endedBy: string | undefined;
}

/**
 * Whether a `granted` event records a decision, which starts a new period even if the user already has the role. Other
 * such events only report what was observed in the store, and may repeat an earlier decision.
 */
const isDecision = ({ source, account }: AccessEvent): boolean =>
  source === 'plan' || source === 'request' || account !== undefined;

/** Returns all periods in which users had roles, in the order in which they began. */
export function grantsFromHistory(history: AccessHistory): readonly RoleGrant[] {
  const grants: RoleGrant[] = [];
  /** The index in `grants` of each period that has not ended, by user and then by role. */
  const open = new Map<string, Map<string, number>>();
  for (const event of history) {
    const { kind, user, role = '', at, by, source = '', reason, until } = event;
    const held = open.getOrInsertComputed(user, () => new Map());
    const present = grants[held.get(role) ?? -1];
    const end = (ended: string): void => {
      const position = held.get(ended) ?? -1;
      const grant = grants[position];
      if (grant !== undefined) grants[position] = { ...grant, to: at, endedBy: by };
      held.delete(ended);
    };
    if (kind === 'removed') for (const each of [...held.keys()]) end(each);
    else if (kind === 'revoked' || (kind === 'expired' && present?.until === until)) end(role);
    else if (kind === 'granted' && (present === undefined || isDecision(event))) {
      end(role);
      held.set(role, grants.length);
      grants.push({ user, role, from: at, grantedBy: by, source, reason, until, to: undefined, endedBy: undefined });
    }
  }
  return grants;
}

export const groupByUser = <Item extends { readonly user: string }>(items: Iterable<Item>): Map<string, Item[]> =>
  Map.groupBy(items, ({ user }) => user);

export const activeGrants = (history: AccessHistory): readonly RoleGrant[] =>
  grantsFromHistory(history).filter(({ to }) => to === undefined);

export const isOverdue = ({ until, to }: RoleGrant, now: Date): boolean => to === undefined && hasPassed(until, now);

/** Whether the user had the role at any time from `start` up to, but not including, `end`. */
export const wasHeldDuring = ({ from, to }: RoleGrant, start: number, end: number): boolean =>
  Date.parse(from) < end && (to === undefined || Date.parse(to) > start);
