// Hosts that were unreachable when a recovery gave them up. If they return, they may serve the old cluster again.

import * as z from 'zod';
import { dayMs, type LedgerEntry } from '#pki';
import { type Member, type Plan, peerUrl } from '../plan/plan.ts';
import { memberSchema } from '../plan/schema.ts';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

/** How long an abandoned host is watched. After that, its address probably belongs to another machine. */
const watchedDays = 30;

const section = new StateSection(
  'abandonedHosts',
  z.array(z.object({ member: memberSchema, at: z.string(), sparedSerials: z.array(z.string()).optional() })),
);

const isRecent = (at: string, now: Date): boolean => now.getTime() - Date.parse(at) < watchedDays * dayMs;

async function readRecords({ members }: Plan, dirState: DirState, now: Date) {
  return ((await section.read(dirState)) ?? []).filter(
    ({ member, at }) => isRecent(at, now) && !members.map(peerUrl).includes(peerUrl(member)),
  );
}

export const readAbandonedHosts = async (plan: Plan, dirState: DirState, now: Date): Promise<readonly Member[]> =>
  (await readRecords(plan, dirState, now)).map(({ member }) => member);

/**
 * Returns the serials of the abandoned hosts' peer certificates. They stay valid, so that a host that returns can
 * connect and learn of its removal.
 */
export const readSparedSerials = async (plan: Plan, dirState: DirState, now: Date): Promise<readonly string[]> =>
  (await readRecords(plan, dirState, now)).flatMap(({ sparedSerials = [] }) => sparedSerials);

export async function recordAbandonedHosts(
  dirState: DirState,
  members: readonly Member[],
  spared: readonly LedgerEntry[],
  now: Date,
): Promise<void> {
  if (members.length === 0) return;
  await section.update(dirState, (known = []) => [
    ...known.filter(({ member, at }) => isRecent(at, now) && !members.map(peerUrl).includes(peerUrl(member))),
    ...members.map((member) => ({
      member: memberSchema.parse(member),
      at: now.toISOString(),
      sparedSerials: spared.filter(({ subject }) => subject === member.name).map(({ serial }) => serial),
    })),
  ]);
}
