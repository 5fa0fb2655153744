// Finds members, set up by other means, that trust a CA above the cluster's own.

import { type Certificate, certificateFieldsOf, isRoot, parseCertificate } from '#pki';
import { endpointText } from '../certificates/verify/live.ts';
import { readAcceptedCas } from '../members/client/accepted-cas.ts';
import { type Endpoint, tlsHandshake } from '../members/client/handshake.ts';
import { escapeInvisible } from '../util/format.ts';
import { type DoctorFinding, doctorSkippedFinding, doctorWarningFinding } from './finding.ts';

interface KnownCas {
  /** The CA certificates that the client has, besides those that the member presents. */
  readonly known: readonly Certificate[];
  /** The CAs that are trusted on purpose. */
  readonly listed?: readonly Certificate[];
}

export async function sharedRootFindings(
  endpoint: Endpoint,
  { known, listed = [] }: KnownCas,
  signal: AbortSignal,
): Promise<DoctorFinding[]> {
  const where = endpointText(endpoint);
  const { chain } = await tlsHandshake({ endpoint, signal });
  const presented = chain.slice(1).map(({ raw }) => parseCertificate(raw, where));
  const intermediates = [...known, ...presented].filter((ca) => ca.isAuthority && !isRoot(ca));
  if (chain.length === 0 || intermediates.length === 0) return [];
  const accepted = await readAcceptedCas({ endpoint, signal });
  if (accepted === undefined)
    return [doctorSkippedFinding(where, 'which CAs it trusts', 'it asks for no client certificate with TLS 1.2')];
  const unlisted = accepted.filter((name) => !listed.some((ca) => certificateFieldsOf(ca).subject.equals(name)));
  const below = intermediates.find((ca) => unlisted.some((name) => certificateFieldsOf(ca).issuer.equals(name)));
  if (below === undefined) return [];
  const what = `accepts client certificates of every CA below ${below.issuer}, not only those of ${below.commonName}`;
  return [doctorWarningFinding('root-trusted', where, escapeInvisible(what))];
}
