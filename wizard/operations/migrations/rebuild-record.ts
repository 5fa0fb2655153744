// During a recovery, version 0.2.0 moved members from the plan into this record. If it was interrupted, the next
// recovery puts them back.

import * as z from 'zod';
import type { DirState } from '../../dir/dir-state.ts';
import { StateSection } from '../../dir/state.ts';
import type { Plan } from '../../plan/plan.ts';
import { memberSchema } from '../../plan/schema.ts';

const rebuildSchema = z.object({
  survivor: z.string(),
  /** The members that will rejoin. They are temporarily removed from the plan. */
  joining: z.array(memberSchema),
  /** The members whose hosts may return with their old data. */
  unreachable: z.array(z.string()),
  /** The member that will host the portal again afterwards. */
  portal: z.string().exactOptional(),
  stage: z.enum(['start', 'remove', 'add']),
});

export const rebuildStateSection = new StateSection('rebuild', rebuildSchema);

/** The members that a rebuild has taken out of the plan, and not added again yet. */
export async function membersAwaitingRebuild(
  { members }: Plan,
  dirState: DirState,
): Promise<z.infer<typeof memberSchema>[]> {
  const record = await rebuildStateSection.read(dirState);
  if (record === undefined || record.stage === 'start') return [];
  return record.joining.filter(({ name }) => !members.some((member) => member.name === name));
}
