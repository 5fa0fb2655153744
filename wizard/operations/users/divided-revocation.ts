// Divides the revocation of several users' certificates, and its verifications, among these users.

import { maxProbes } from '../../access/probes/members.ts';
import { isAccepted } from '../../access/probes/revocations.ts';
import { unverified, type Verification } from '../../access/probes/verification.ts';
import { withDirLedgers } from '../../dir/authority.ts';
import { certificateOwner } from '../../plan/gateway-certificate.ts';
import type { EndedCredentials } from '../credentials/end.ts';

type Revocation = Pick<EndedCredentials, 'names' | 'result' | 'serials'>;

interface Share {
  readonly revoked: readonly string[];
  readonly verifications: readonly Verification[];
}

/** Returns the owner of each certificate that the revocation or a verification names. One user needs no lookup. */
export async function readOwners(
  dir: string,
  ended: Revocation,
  all: readonly Verification[],
): Promise<ReadonlyMap<string, string>> {
  const serials = [...new Set([...ended.result, ...ended.serials, ...all.flatMap(({ serial }) => serial ?? [])])];
  if (ended.names.length === 1 || serials.length === 0) return new Map();
  return withDirLedgers({ dir }, (ledgers) => {
    const entries = ledgers.flatMap((ledger) => serials.flatMap((serial) => ledger.find(serial) ?? []));
    return new Map(entries.map((entry) => [entry.serial, certificateOwner(entry)]));
  });
}

/**
 * Returns a function for each user's share. Certificates of users who were removed earlier count for the first. Pure.
 *
 * Of many certificates only a sample is tried, because they are all in one revocation list. If every member rejects the
 * sample, that holds for the others. Otherwise a user outside the sample must not appear as verified.
 */
export function divideRevocation(
  owners: ReadonlyMap<string, string>,
  { names, result, serials }: Revocation,
  all: readonly Verification[],
): (name: string) => Share {
  const sample = all.filter(({ serial }) => serial !== undefined);
  const ownerOf = (serial: string): string | undefined => names.find((name) => name === owners.get(serial)) ?? names[0];
  const byOwner = Map.groupBy(all, ({ serial, subject }) => (serial === undefined ? subject : ownerOf(serial)));
  const [revoked, revokedEver] = [Map.groupBy(result, ownerOf), Map.groupBy(serials, ownerOf)];
  const isRejected = sample.every((each) => each.outcome === 'confirmed' && !isAccepted(each));
  const doubt = unverified(`only ${maxProbes} certificates are tried, and not every member has rejected them`);
  return (name) => {
    const own = byOwner.get(name) ?? [];
    const isCovered = isRejected || own.some(({ serial }) => serial !== undefined);
    const untried = (isCovered ? [] : (revokedEver.get(name) ?? [])).map(
      (serial): Verification => ({ claim: 'certificate-rejected', subject: name, serial, ...doubt }),
    );
    return { revoked: revoked.get(name) ?? [], verifications: [...own, ...untried] };
  };
}
