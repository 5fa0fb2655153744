import { join } from 'node:path';
import { dayMs, type Ledger, type LedgerEntry, type RevocationReason, renewRevocationList } from '#pki';
import type { PassphraseSource } from '../dir/authority.js';
import { withAuthorityOf, withLedgerOf } from '../dir/authority.js';
import { nextPkiFolder, oldPkiFolder } from '../dir/layout.js';
import { type Plan, usersOf } from '../plan/plan.js';

/**
 * Copies revoked serial numbers to the new CA's CRL, so that apply does not renew revoked certificates. Serial numbers are random, so
 * those of two CAs differ. Safe to repeat.
 */
export async function carryRevocations(dir: string, passphrases: PassphraseSource, now: Date): Promise<void> {
  const revoked = await withLedgerOf({ dir }, (ledger) => revokedByReason(ledger, now));
  if (revoked.size === 0) return;
  await withAuthorityOf({ dir, passphrases }, nextPkiFolder, async (authority) => {
    for (const [reason, serials] of revoked) await authority.ledger.revoke(serials, reason, now);
    if (authority.ledger.listState().pending)
      await renewRevocationList({ authority, folder: join(dir, nextPkiFolder), now });
  });
}

function revokedByReason(ledger: Ledger, now: Date): ReadonlyMap<RevocationReason, readonly string[]> {
  const found = new Map<RevocationReason, string[]>();
  for (const { serial, notAfter, revocation } of ledger.select({ now, states: ['revoked'] })) {
    if (revocation === undefined || Date.parse(notAfter) < now.getTime()) continue;
    found.set(revocation.reason, [...(found.get(revocation.reason) ?? []), serial]);
  }
  return found;
}

/** Certificates with a shorter validity are ignored, such as those of probe.ts. */
const shortLivedMs = 2 * dayMs;

/**
 * Finds valid certificates of the old CA that apply does not replace, because they were made by `cert issue`. Only while both CAs are
 * trusted.
 * @throws PkiError `authority-absent`, `ledger-damaged`
 */
export const outsidePlan = (plan: Plan, dir: string, now: Date): Promise<readonly LedgerEntry[]> =>
  withLedgerOf(
    { dir },
    (ledger) =>
      [...ledger.select({ now, states: ['issued'] })].filter(
        (entry) => !isAuthority(entry) && !isPlanned(plan, entry) && !isShortLived(entry),
      ),
    oldPkiFolder,
  );

const isAuthority = ({ profile }: LedgerEntry): boolean => profile === 'root' || profile === 'intermediate';

const isPlanned = (plan: Plan, { profile, subject }: LedgerEntry): boolean =>
  profile === 'client'
    ? usersOf(plan).some(({ name }) => name === subject)
    : (profile === 'server' || profile === 'peer') && plan.members.some(({ name }) => name === subject);

const isShortLived = ({ notBefore, notAfter }: LedgerEntry): boolean =>
  Date.parse(notAfter) - Date.parse(notBefore) < shortLivedMs;
