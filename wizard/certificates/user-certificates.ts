// The state of each user's certificate, for `quorate user list` and the portal's administration page.

import { daysLeft, type Ledger, type LedgerEntry } from '#pki';
import type { IssuedCertificate } from '../access/records/invitations.ts';
import { hostAdminUri } from '../artifacts/members.ts';
import { pluralize } from '../util/format.ts';

export interface CertificateHolder {
  readonly name: string;
  /** Where the user's key is, or how the user gets a certificate. */
  readonly key: 'here' | 'elsewhere' | 'existing' | 'portal' | 'sign-in' | 'request' | 'unknown';
}

export interface Certification {
  readonly validUntil?: string | undefined;
  readonly revoked?: boolean | undefined;
}

/**
 * Returns a function that determines when a user's certificate expires, or whether it is revoked. Its `issued` argument
 * is the latest certificate that the portal issued to that user.
 */
export function certifications(ledger: Ledger, now: Date) {
  const portalCaRevokedAt = [...ledger.select({ now, profiles: ['intermediate'], states: ['revoked'] })]
    .map(({ revocation }) => revocation?.at ?? '')
    .sort()
    .at(-1);
  return (user: CertificateHolder, issued?: IssuedCertificate): Certification => {
    const isOfPortal = ['portal', 'sign-in', 'request'].includes(user.key);
    if (isOfPortal && issued !== undefined && ledger.find(issued.serial)?.revocation === undefined)
      return { validUntil: issued.ends };
    const latest = latestCertificate(ledger, user, now);
    if (latest !== undefined && !(isOfPortal && latest.at <= (portalCaRevokedAt ?? '')))
      return { validUntil: latest.notAfter };
    const [earlier] = ledger.select({ now, subject: user.name, profiles: ['client'] });
    return earlier === undefined ? {} : { revoked: true };
  };
}

/** The user's most recently issued certificate that is not revoked. */
function latestCertificate(ledger: Ledger, { name, key }: CertificateHolder, now: Date): LedgerEntry | undefined {
  // Skip the certificates of the hosts, which also have root as their subject.
  const isUsable = ({ revocation, names }: LedgerEntry): boolean =>
    revocation === undefined && !names.some((each) => each.startsWith(hostAdminUri('')));
  const entries = ledger.select({ now, subject: name, profiles: ['client'], order: 'issue', reverse: true });
  // Imported serial numbers are not chronological, so these entries are sorted by time. The portal's are chronological,
  // and it issues hundreds for each user, so there the first usable entry is taken.
  if (key === 'here' || key === 'elsewhere' || key === 'existing')
    return [...entries].filter(isUsable).sort((a, b) => b.at.localeCompare(a.at))[0];
  for (const entry of entries) if (isUsable(entry)) return entry;
  return undefined;
}

/** Whether the user may have a certificate that the ledger lacks. */
export const mayBeUnrecorded = ({ name, key }: CertificateHolder, adopted: ReadonlySet<string>): boolean =>
  adopted.has(name) || key === 'existing';

export interface CertificateStatus {
  readonly state: 'valid' | 'expired' | 'revoked' | 'none' | 'unknown';
  /** The state, or for a valid certificate a text such as `30 days left`. */
  readonly text: string;
}

/** @param isIncomplete - The result of `mayBeUnrecorded`. */
export function certificateStatus(
  { validUntil, revoked }: Certification,
  isIncomplete: boolean,
  now: Date,
): CertificateStatus {
  const left = validUntil === undefined ? undefined : daysLeft({ notAfter: new Date(validUntil) }, now);
  if (left !== undefined && left >= 0) return { state: 'valid', text: `${pluralize(left, 'day')} left` };
  const missing = isIncomplete ? 'unknown' : 'none';
  const state = left !== undefined ? 'expired' : revoked ? 'revoked' : missing;
  return { state, text: state };
}
