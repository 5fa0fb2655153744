// Members that the plan removes or replaces, and that have not left yet.

import { readAppliedPlan } from '../../dir/plan-store.ts';
import { hasPeerUrlOf } from '../../members/client/member-match.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Departure, isAheadOf, listDepartures } from '../../plan/departures.ts';
import type { Plan } from '../../plan/plan.ts';
import type { LiveMembers } from './live.ts';

/**
 * The record has the new host before its member joins, and gets `replaces` only afterwards. In between, the member list
 * shows whether anything is left to do. A voter on the new host is never replaced again.
 */
function isUnfinished(applied: Plan, departure: Departure, { list }: LiveMembers): boolean {
  if (list === undefined) return false;
  if (departure.kind === 'removal') return list.some(({ name }) => name === departure.name);
  const { member, oldHost } = departure;
  if (applied.members.some(({ name, replaces }) => name === member.name && replaces === oldHost)) return false;
  return !list.some((entry) => hasPeerUrlOf(entry, member) && !entry.learner);
}

export async function findDepartures({ plan, dirState }: Workspace, live: LiveMembers): Promise<readonly Departure[]> {
  const asked = listDepartures(plan);
  const applied = asked.length === 0 ? undefined : await readAppliedPlan(dirState);
  return applied ? asked.filter((each) => isAheadOf(applied, each) || isUnfinished(applied, each, live)) : [];
}
