// What DIR knows about etcd's open connections besides the access history: access that has ended without an event of a
// user, and how far each member is known to have no watch from before.

import * as z from 'zod';
import { StateSection } from './state.js';

const lossSchema = z.object({
  kind: z.enum(['connections', 'watches']),
  /** Who has lost access, or `everyClient`. */
  user: z.string(),
  at: z.string(),
});

/** The holder of the access that ends when auth is enabled. */
export const everyClient = '*';

const losses = new StateSection('unloggedLosses', z.array(lossSchema));
const watchesClosed = new StateSection('watchesClosed', z.record(z.string(), z.string()));

export type UnloggedLoss = z.infer<typeof lossSchema>;

export const readUnloggedLosses = async (dir: string): Promise<readonly UnloggedLoss[]> =>
  (await losses.read(dir)) ?? [];

/** Keeps only the latest loss of each holder and kind. */
export async function recordUnloggedLosses(dir: string, added: readonly UnloggedLoss[]): Promise<void> {
  if (added.length === 0) return;
  await losses.update(dir, (present = []) => [
    ...new Map([...present, ...added].map((each) => [`${each.kind} ${each.user}`, each])).values(),
  ]);
}

/** For each member, the time of the latest loss after which it was seen without watches. */
export const readClosedWatches = async (dir: string): Promise<Readonly<Record<string, string>>> =>
  (await watchesClosed.read(dir)) ?? {};

export async function recordClosedWatches(dir: string, members: readonly string[], lostAt: string): Promise<void> {
  if (members.length === 0) return;
  await watchesClosed.update(dir, (present) => ({
    ...present,
    ...Object.fromEntries(members.map((member) => [member, lostAt])),
  }));
}
