// A line in the plan that the CA can't issue a certificate for would make every later `apply` fail.

import { join } from 'node:path';
import { authorityState, canSignAuthorities, certificatesOf, permitsName, requireValidAuthority } from '#pki';
import { pkiFolder } from '../dir/layout.ts';
import type { Plan } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { findPlanConflicts } from './ca-checks.ts';

/**
 * Call before a changed plan is written. Conflicts that the plan in DIR already has do not count.
 * @throws {@link WizardError} `answer-refused`, `plan-differs`
 * @throws {@link PkiError} `request-refused`
 */
export async function requireIssuable(dir: string, before: Plan, next: Plan, now: Date): Promise<void> {
  const ca = await authorityState(join(dir, pkiFolder));
  if (ca.state !== 'whole') return;
  const isLarger = next.members.length > before.members.length || next.access.users.length > before.access.users.length;
  if (isLarger) requireValidAuthority(ca.certificate, 'a new user or member', now);

  const conflicts = findPlanConflicts(next, dir, ca);
  if (conflicts.length === 0) return;

  const existing = findPlanConflicts(before, dir, ca);
  const added = conflicts.filter((conflict) => !existing.includes(conflict));
  if (added.length === 0) return;
  const addsPortal = before.portal === undefined && next.portal !== undefined;
  const remedies: string[] = [];
  if (addsPortal && !canSignAuthorities(ca))
    remedies.push(`hand out a kit from ${command('user add NAME --role ROLE')} instead`);
  // The other conflicts are with the CA's name constraints.
  if (added.length > remedies.length) remedies.push('use addresses that the CA allows and user names without dots');
  throw new WizardError('answer-refused', added.join('; '), {
    hint: `${remedies.join('; ')}, or rotate to a CA without this limit: quorate cert rotate-ca --help`,
  });
}

/** Whether the CA of DIR can sign the portal's CA, which invitations need. True if DIR has no CA yet. */
export async function allowsPortal(dir: string): Promise<boolean> {
  const ca = await authorityState(join(dir, pkiFolder));
  return ca.state !== 'whole' || canSignAuthorities(ca);
}

/** True if DIR has no CA yet. */
export async function isNameIssuable(dir: string, name: string): Promise<boolean> {
  const ca = await authorityState(join(dir, pkiFolder));
  return ca.state !== 'whole' || permitsName(certificatesOf(ca), name);
}
