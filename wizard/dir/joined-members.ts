// Remembers which members an apply has added to an existing cluster. An apply does not write `joins` to the plan,
// because a job that applies the committed plan would throw that edit away.

import * as z from 'zod';
import type { Plan } from '../plan/plan.ts';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

const section = new StateSection('joinedMembers', z.array(z.string()));

export const recordJoinedMembers = (dirState: DirState, names: readonly string[]): Promise<void> =>
  section.update(dirState, (known = []) => [...new Set([...known, ...names])]);

export const forgetJoinedMembers = (dirState: DirState, names: readonly string[]): Promise<void> =>
  section.update(dirState, (known) => known?.filter((name) => !names.includes(name)));

/** Sets `joins` for these members. A damaged state.json is reported by the commands that write members' files. */
export async function withJoinedMembers(plan: Plan, dirState: DirState): Promise<Plan> {
  const names = await section.read(dirState).catch(() => undefined);
  if (names === undefined || names.length === 0) return plan;
  return {
    ...plan,
    members: plan.members.map((each) => (names.includes(each.name) ? { ...each, joins: true } : each)),
  };
}
