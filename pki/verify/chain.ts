// Checks a certificate chain as a server would present it.

import type { X509Certificate } from 'node:crypto';
import { buildChain } from '../x509/bundle.ts';
import {
  type AuthorityChain,
  type Certificate,
  certificatesOf,
  dayMs,
  haveSameKey,
  isSignedBy,
  publicKeyOf,
  toX509Certificate,
} from '../x509/certificate.ts';
import { tryParseDer } from '../x509/der.ts';
import { basicConstraints } from '../x509/extensions.ts';
import { certificateFieldsOf } from '../x509/fields.ts';
import { nameConstraintViolations } from '../x509/name-constraints.ts';
import { renewAuthorityHint } from './dates.ts';
import { errorFinding, type Finding, warningFinding } from './finding.ts';

export interface ChainOptions {
  /** The certificates in the order of the file. */
  readonly served: readonly [Certificate, ...Certificate[]];
  /** The path of the certificate file, for messages. */
  readonly path: string;
  readonly trusted: readonly Certificate[];
  readonly caPath: string;
  readonly now: Date;
}

/** The first non-CA certificate, or the first one if all are CAs. */
export const leafOf = ([first, ...rest]: ChainOptions['served']): Certificate =>
  first.isAuthority ? (rest.find(({ isAuthority }) => !isAuthority) ?? first) : first;

/** Checks the chain from the leaf to a trusted CA. */
export function chainFindings(options: ChainOptions): Finding[] {
  const { served, path, trusted, caPath, now } = options;
  const leaf = leafOf(served);
  const rest = served.filter((each) => each !== leaf);
  const chain = buildChain(leaf, rest, trusted);
  if (chain === undefined) {
    // Go accepts a certificate that is itself in the CA file.
    const isPinned = trusted.some(({ fingerprint }) => fingerprint === leaf.fingerprint);
    return [...orderFindings(options, leaf, []), ...(isPinned ? [] : [chainProblem(leaf, options)])];
  }
  const above = [...chain.intermediates, chain.authority];
  const findings = [
    ...orderFindings(options, leaf, chain.intermediates),
    // Don't report an issuing CA or those above it as surplus even if we trust it directly, because other clients may
    // trust only its root.
    ...surplusFindings(options, leaf, [...chain.intermediates, ...intermediatesFrom(chain.authority, rest)]),
    ...lengthFindings(above, path),
    ...constraintFindings(above, leaf, path),
  ];
  for (const authority of above) {
    if (now < authority.notAfter) continue;
    const at = authority === chain.authority ? caPath : path;
    const message = `the CA ${authority.commonName} expired at ${authority.notAfter.toISOString()}`;
    findings.push(errorFinding(at, 'authority-expired', message, renewAuthorityHint()));
  }
  // Allow a day's difference, because tutorials create a CA and its certificates moments apart with the same lifetime.
  const first = above.find(({ notAfter }) => +notAfter + dayMs <= +leaf.notAfter);
  if (first !== undefined && now < first.notAfter) {
    const message = `valid until ${leaf.notAfter.toISOString()}, but its CA ${first.commonName} only until ${first.notAfter.toISOString()}`;
    findings.push(warningFinding(path, 'outlives-authority', message, renewAuthorityHint()));
  }
  return findings;
}

/** A CA and those of `served` above it, without the root. */
function intermediatesFrom(ca: Certificate | undefined, served: readonly Certificate[]): Certificate[] {
  if (ca === undefined || isSignedBy(ca, ca)) return [];
  const issuer = served.find((each) => isSignedBy(ca, each));
  const others = served.filter((each) => each !== issuer);
  // After a renewal, the trusted certificate and the served one differ, but have the same key.
  const twin = served.find((each) => haveSameKey(each, ca)) ?? ca;
  return [twin, ...intermediatesFrom(issuer, others)];
}

/**
 * Explains why a leaf has no chain to a trusted CA, for example that an issuer is missing or another CA has its name.
 */
function chainProblem(leaf: Certificate, { served, path, trusted, caPath }: ChainOptions): Finding {
  const between = served.filter((each) => each.isAuthority);
  let top = leaf;
  for (const _ of between) top = between.find((each) => each !== top && isSignedBy(top, each)) ?? top;
  const opened = toX509(top);
  const others = [...trusted, ...served.filter((each) => each !== top)].filter(
    (each) => toX509(each).subject === opened.issuer,
  );
  const ownIssuer = opened.subject === opened.issuer;
  const unfit = others.find((each) => !each.isAuthority && isSignedWithKeyOf(opened, each));
  if (unfit !== undefined && !ownIssuer) {
    const message = `its issuer ${unfit.commonName} may not sign certificates: that needs CA:TRUE and keyCertSign`;
    return errorFinding(path, 'wrong-authority', message, "issue the CA's certificate again, with the same key");
  }
  if (others.length > 0 || ownIssuer || trusted.length === 0) {
    const ca = trusted.map(({ commonName }) => commonName).join(', ');
    const hasNamesake = trusted.some((each) => others.includes(each));
    const signer = hasNamesake ? `its issuer has the same name, but another key` : `its issuer is named ${top.issuer}`;
    const message = `not signed by ${ca} of ${caPath}; ${signer}`;
    const hint = 'use the ca.crt of the CA that signed it, or issue the certificate again';
    return errorFinding(path, 'wrong-authority', message, hint);
  }
  const message = `${top.commonName} was signed by ${top.issuer}, whose certificate is missing here and in ${caPath}`;
  const hint = `if ${top.issuer} is an intermediate CA, append its certificate to ${path}; if it is a root CA, use its certificate instead of ${caPath}`;
  return errorFinding(path, 'chain-incomplete', message, hint);
}

const toX509 = ({ pem }: Certificate): X509Certificate => toX509Certificate(pem, 'the certificate');

function isSignedWithKeyOf(certificate: X509Certificate, issuer: Certificate): boolean {
  const key = publicKeyOf(issuer);
  return key !== undefined && certificate.verify(key);
}

function orderFindings({ served, path }: ChainOptions, leaf: Certificate, way: readonly Certificate[]): Finding[] {
  const hint = 'order the certificates: the leaf first, then each issuer, without the root';
  if (served[0] !== leaf) {
    const message = `the first certificate is that of the CA ${served[0].commonName}, not that of ${leaf.commonName}`;
    return [errorFinding(path, 'chain-order', message, hint)];
  }
  const positions = way.map((each) => served.indexOf(each)).filter((position) => position >= 0);
  if (positions.every((position, index) => index === 0 || position > (positions[index - 1] ?? 0))) return [];
  return [warningFinding(path, 'chain-order', 'the intermediate certificates are not in signing order', hint)];
}

function surplusFindings({ served, path }: ChainOptions, leaf: Certificate, way: readonly Certificate[]): Finding[] {
  const needed = new Set([leaf, ...way].map(({ fingerprint }) => fingerprint));
  const seen = new Set<string>();
  return served.flatMap((each) => {
    const again = seen.has(each.fingerprint);
    seen.add(each.fingerprint);
    if (needed.has(each.fingerprint) && !again) return [];
    const what = again
      ? 'is included twice'
      : isSignedBy(each, each)
        ? 'is a root certificate, which is not needed'
        : 'is not part of the chain';
    return [warningFinding(path, 'chain-surplus', `${each.commonName} ${what}`, `remove it from ${path}`)];
  });
}

/** Checks path lengths (RFC 5280 4.2.1.9). */
function lengthFindings(above: readonly Certificate[], path: string): Finding[] {
  return above.flatMap((authority, below) => {
    const allowed = pathLengthOf(authority);
    if (allowed === undefined || below <= allowed) return [];
    const message = `${authority.commonName} allows ${allowed} CAs below it, but there are ${below}`;
    return [errorFinding(path, 'chain-too-long', message, 'issue the certificate from a CA directly below the root')];
  });
}

/** Checks the name constraints of all CAs (RFC 5280 4.2.1.10). */
function constraintFindings(above: readonly Certificate[], leaf: Certificate, path: string): Finding[] {
  const hint = 'issue the certificate without these names, or extend pki.nameConstraints and replace the CA';
  return above.flatMap((authority) => {
    const reasons = tryParseDer(() => nameConstraintViolations(authority, leaf.names, leaf.commonName)) ?? [];
    return reasons.map((reason) =>
      errorFinding(path, 'outside-authority', `${reason} (${authority.commonName})`, hint),
    );
  });
}

/** Returns the path length: the maximum number of CAs below this one. Undefined means no limit (RFC 5280 4.2.1.9). */
export function pathLengthOf(certificate: Certificate): number | undefined {
  const length = tryParseDer(() => basicConstraints(certificateFieldsOf(certificate))?.pathLength);
  return length === undefined || length.length > 4 || length.length === 0
    ? undefined
    : length.readUIntBE(0, length.length);
}

/** Names each CA whose path length allows no further CA below the signing one: `Corp Root needs pathlen:2`. */
export const missingPathLengths = (chain: AuthorityChain): readonly string[] =>
  certificatesOf(chain).flatMap((each, below) =>
    (pathLengthOf(each) ?? Infinity) > below ? [] : `${each.commonName} needs pathlen:${below + 1}`,
  );

/** Whether path lengths allow another CA below the signing one. */
export const canSignAuthorities = (chain: AuthorityChain): boolean => missingPathLengths(chain).length === 0;
