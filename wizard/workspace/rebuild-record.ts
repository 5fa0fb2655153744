// A rebuild from one member's data that has not finished. Other commands may have changed the cluster since.

import * as z from 'zod';
import { memberSchema } from '../plan/schema.js';
import { StateSection } from './state.js';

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
