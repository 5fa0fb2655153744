// Tracks the names of removed users that are held: the portal must not give them to a new user, because a member may
// still accept the former user's certificate, or serve a connection that was opened with it.

import type { DirState } from '../../dir/dir-state.ts';
import { findNameRisks, type NameRisk } from '../../dir/name-risks.ts';
import { connectedNames, owedRestartsSection } from '../../dir/owed-restarts.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RemovalRecord } from './revocations.ts';
import { readRoster } from './roster.ts';

/**
 * Returns the removals that DIR sends to the portal, with `held` on each name that is not yet safe to reuse. DIR
 * decides this, because the portal can't test whether members reject a revoked certificate. A member that did not
 * respond to that test is assumed to get the revocation list, but only if Quorate manages the files of all members.
 */
export async function readRemovals(plan: Plan, dirState: DirState, now: Date): Promise<RemovalRecord[]> {
  const { removed } = await readRoster(plan, dirState, now);
  const risks = await findNameRisks(
    dirState,
    removed.map(({ name }) => name),
    now,
  );
  const hasForeignMembers = risks.length > 0 && (await runtimeFor(plan).driver.foreignMembers(dirState)).length > 0;
  const isHeld = ({ hasUnknownCertificate, unconfirmed }: NameRisk): boolean =>
    hasForeignMembers || hasUnknownCertificate || unconfirmed.some(({ probe }) => probe !== 'unanswered');
  const connected = connectedNames((await owedRestartsSection.read(dirState)) ?? []);
  const held = new Set([...risks.filter(isHeld).map(({ name }) => name), ...connected]);
  return removed.map(({ name, at }) => (held.has(name) ? { name, at, nameState: 'held' } : { name, at }));
}

/**
 * Returns the removals whose names the portal still holds but DIR no longer does, marked as `released`. The times of
 * removal must match, so that a copy of DIR from before a removal does not release that name.
 */
export function releasedRemovals(own: readonly RemovalRecord[], ofPortal: readonly RemovalRecord[]): RemovalRecord[] {
  const free = new Map(own.filter(({ nameState }) => nameState !== 'held').map(({ name, at }) => [name, at]));
  return ofPortal
    .filter(({ name, at, nameState }) => nameState === 'held' && free.get(name) === at)
    .map((each) => ({ ...each, nameState: 'released' }));
}
