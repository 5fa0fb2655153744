// Creates stand-in certificates, for testing that servers reject a revoked certificate whose private key we don't have.

import type { KeyObject } from 'node:crypto';
import type { LedgerEntry } from '../ledger/entry.ts';
import type { Issuer } from '../signing/signer.ts';
import { loadSigningModule } from '../signing.ts';
import { type AuthorityChain, intermediatesOf, pemOf } from '../x509/certificate.ts';
import { resolveProfile } from '../x509/profiles.ts';
import { publicKeyFields } from './create.ts';

/** The name in a stand-in's subject. It contains a space, so it can't be a user's name. */
export const standInName = 'quorate revocation probe';

/**
 * Signs a certificate with the same serial as a revoked one. Revocation lists identify certificates by serial, so a
 * server rejects the stand-in exactly if it rejects the original. The stand-in is valid from the start of its CA's
 * validity, so that clock skew can't be mistaken for a revocation.
 * @returns The certificate and its intermediates, in PEM.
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
    // If the original has no common name, the stand-in has none either, because etcd's HTTP gateway treats such
    // certificates differently.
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
