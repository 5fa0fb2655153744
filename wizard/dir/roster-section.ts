// The section of state.json that lists the cluster's current and removed users.

import * as z from 'zod';
import { StateSection } from './state.ts';

const userSchema = z.object({ name: z.string(), roles: z.array(z.string()), password: z.boolean() });

export const rosterSchema = z.object({
  /** The users that the plan has had, and that were not revoked since. */
  users: z.array(userSchema),
  removed: z.array(
    userSchema.extend({
      at: z.string(),
      /** False if the user was only deleted from the plan: the store keeps the user until it is pruned. */
      fromStore: z.boolean(),
    }),
  ),
});

export const rosterSection = new StateSection('users', rosterSchema);
