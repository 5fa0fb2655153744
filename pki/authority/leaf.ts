// Signs member and client certificates for requests that have passed the policy check.
import type { KeyObject } from 'node:crypto';
import { computeValidity, type LeafRequest, normalizeSubjectNames, organizationOf } from '../policy/policy.ts';
import type { Issuer } from '../signing/signer.ts';
import { loadSigningModule } from '../signing.ts';
import {
  type AuthorityChain,
  type Certificate,
  intermediatesOf,
  parseCertificate,
  pemOf,
} from '../x509/certificate.ts';
import { profileName, resolveProfile } from '../x509/profiles.ts';
import { publicKeyFields } from './create.ts';

/** A newly issued certificate with its chain, but without a private key. */
export interface Certified {
  readonly certificatePem: string;
  /** The leaf and the intermediates, as a server presents them. */
  readonly chainPem: string;
  /** Lower-case hexadecimal. */
  readonly serial: string;
  readonly notBefore: Date;
  readonly notAfter: Date;
  /** SHA-256 of the DER form, lower-case hexadecimal. */
  readonly fingerprint: string;
  /** Differences between the request and the certificate, for the user. */
  readonly notes: readonly string[];
}

/** Combines an issued certificate with its chain and metadata. */
export function toCertified(chain: AuthorityChain, pem: string): Certified {
  const { serial, notBefore, notAfter, fingerprint } = parseCertificate(pem, 'the new certificate');
  const chainPem = pem + pemOf(intermediatesOf(chain));
  return { certificatePem: pem, chainPem, serial, notBefore, notAfter, fingerprint, notes: [] };
}

interface Leaf {
  readonly request: LeafRequest;
  /** The serial for the new certificate. The caller must ensure that it is unique. */
  readonly serial: string;
  readonly now: Date;
  readonly key: KeyObject;
}

export async function signLeaf(
  issuer: Issuer & { readonly chain: AuthorityChain },
  { request, serial, now, key }: Leaf,
): Promise<Certified> {
  const { chain, ...signer } = issuer;
  const { profile: choice, commonName, days, names } = request;
  const subject = { commonName, organization: organizationOf(request), names: normalizeSubjectNames(names) };
  const whole = computeValidity(now, days, chain.certificate);
  const { notAfter = whole.notAfter } = request;
  const isLimited = notAfter < whole.notAfter;
  const period = isLimited ? { notBefore: new Date(Math.min(+whole.notBefore, +notAfter)), notAfter } : whole;
  const usage = { issuedAs: profileName(choice), profile: resolveProfile(choice), ...publicKeyFields(key) };
  const { signCertificate } = await loadSigningModule();
  const pem = await signCertificate({ serial, ...subject, ...usage, ...period }, signer);
  const certified = toCertified(chain, pem);
  if (request.endsWithCa === true || isLimited) return certified;
  return { ...certified, notes: lifetimeNotes(certified, computeValidity(now, days).notAfter) };
}

/** A certificate with the CA's own validity is issued a little later than the CA, which is not worth a note. */
const negligibleMs = 3_600_000;

function lifetimeNotes({ notAfter }: Pick<Certificate, 'notAfter'>, wanted: Date): string[] {
  if (wanted.getTime() - notAfter.getTime() < negligibleMs) return [];
  return [`expires with the CA at ${notAfter.toISOString()}, and not at ${wanted.toISOString()} as requested`];
}
