// Members that leave through the plan: an entry with `removed`, or a new `host` with `replaces`. Pure.

import { errorFinding } from '../util/errors/finding.ts';
import { canonicalHost } from './address.ts';
import type { PlanCheck } from './parts.ts';
import type { Member, Plan } from './plan.ts';

export type Departure =
  | { readonly kind: 'removal'; readonly name: string }
  | { readonly kind: 'replacement'; readonly name: string; readonly member: Member; readonly oldHost: string };

export const isSameHost = (one: string, other: string): boolean => canonicalHost(one) === canonicalHost(other);

/** Takes the entries with `removed` out of the members, so that no other code has to skip them. */
export function withoutRemovedEntries(plan: Plan): Plan {
  const removedMembers = plan.members.flatMap(({ name, removed }) => (removed ? name : []));
  if (removedMembers.length === 0) return plan;
  return { ...plan, members: plan.members.filter(({ removed }) => !removed), removedMembers };
}

/** Lists every departure that a plan asks for, including those that have taken effect. */
export const listDepartures = ({ members, removedMembers = [] }: Plan): readonly Departure[] => [
  ...removedMembers.map((name) => ({ kind: 'removal', name }) as const),
  ...members.flatMap((member) => {
    const { name, replaces: oldHost } = member;
    return oldHost === undefined ? [] : ({ kind: 'replacement', name, member, oldHost } as const);
  }),
];

/** Whether the earlier plan still has the member, or does not have it on its new host yet. */
export function isAheadOf(earlier: Plan, departure: Departure): boolean {
  const before = earlier.members.find(({ name }) => name === departure.name);
  if (departure.kind === 'removal') return before !== undefined;
  return before === undefined || !isSameHost(before.host, departure.member.host);
}

export const departureChecks: readonly PlanCheck[] = [
  ({ memberCount, removedMembers }) =>
    memberCount === 0 && removedMembers.length > 0
      ? [errorFinding(['members'], 'are all removed', 'keep one; to stop the cluster, use down or deploy --remove')]
      : [],
  ({ members }) =>
    members.flatMap(({ path, value: { host, replaces } }) =>
      replaces !== undefined && isSameHost(host, replaces)
        ? errorFinding(
            [...path, 'replaces'],
            'is the same as host',
            'set host to the new server, and replaces to the old',
          )
        : [],
    ),
];
