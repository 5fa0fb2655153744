// The names of removed users that the portal gives to no new user.

import { findNameRisks, type NameRisk } from '../../dir/name-risks.js';
import type { Plan } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import type { Removal } from './revocations.js';
import { readRoster } from './roster.js';

/**
 * DIR's removals for the portal, which can't try revoked certificates itself. A member that has not responded is trusted
 * to get the revocation list only if Quorate provides its files.
 */
export async function readRemovals(plan: Plan, dir: string, now: Date): Promise<Removal[]> {
  const { removed } = await readRoster(plan, dir, now);
  const risks = await findNameRisks(
    dir,
    removed.map(({ name }) => name),
    now,
  );
  const hasForeignMembers = risks.length > 0 && (await runtimeFor(plan).driver.foreignMembers(dir)).length > 0;
  const isHeld = ({ hasUnknownCertificate, unconfirmed }: NameRisk): boolean =>
    hasForeignMembers || hasUnknownCertificate || unconfirmed.some(({ probe }) => probe !== 'unanswered');
  const held = new Set(risks.filter(isHeld).map(({ name }) => name));
  return removed.map(({ name, at }) => (held.has(name) ? { name, at, nameState: 'held' } : { name, at }));
}

/** What the portal holds and DIR no longer does. A copy of DIR from before a removal does not release its name. */
export function releasedRemovals(own: readonly Removal[], ofPortal: readonly Removal[]): Removal[] {
  const free = new Map(own.filter(({ nameState }) => nameState !== 'held').map(({ name, at }) => [name, at]));
  return ofPortal
    .filter(({ name, at, nameState }) => nameState === 'held' && free.get(name) === at)
    .map((each) => ({ ...each, nameState: 'released' }));
}
