// A certificate that stands in for a revoked one, whose key is not at hand, in a test of the revocation.

import type { KeyObject } from 'node:crypto';
import type { LedgerEntry } from '../ledger/entry.js';
import type { Issuer } from '../signing/signer.js';
import { loadSigningModule } from '../signing.js';
import { type AuthorityChain, intermediatesOf, pemOf } from '../x509/certificate.js';
import { resolveProfile } from '../x509/profiles.js';
import { publicKeyFields } from './create.js';

/** It has a space, so it is not a valid user name. */
export const standInName = 'quorate revocation probe';

/**
 * Revocation lists name certificates by serial number, so a server rejects this one exactly if it rejects the original.
 * It is valid from the start of its CA, so that a difference between clocks can't be taken for a rejection.
 * @returns the chain in PEM
 */
export async function signStandIn(
  chain: AuthorityChain,
  issuer: Issuer,
  { serial, subject, notAfter }: Pick<LedgerEntry, 'serial' | 'subject' | 'notAfter'>,
  key: KeyObject,
): Promise<string> {
  const { signCertificate } = await loadSigningModule();
  const template = {
    serial,
    // etcd's HTTP gateway treats certificates without a common name differently.
    ...(subject === '' ? { commonName: '', organization: standInName } : { commonName: standInName }),
    names: [],
    issuedAs: 'client',
    profile: resolveProfile('client'),
    notBefore: chain.certificate.notBefore,
    notAfter: new Date(notAfter),
    ...publicKeyFields(key),
  };
  return (await signCertificate(template, issuer)) + pemOf(intermediatesOf(chain));
}
