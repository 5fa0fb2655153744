import type { X509Certificate } from 'node:crypto';
import { lookup, reverse } from 'node:dns/promises';
import { isIP } from 'node:net';

/** A certificate must contain one of these names, besides being issued by a trusted CA. */
export type AllowedNames =
  | { readonly kind: 'common-names'; readonly names: readonly string[] }
  | { readonly kind: 'hostnames'; readonly names: readonly string[] };

/** Requirements for the other side's certificate besides its chain. */
export interface CertificateRules {
  readonly allowed?: AllowedNames;
  /**
   * Whether a client must connect from an address or name in its certificate, if it contains any. Used between members.
   */
  readonly fromItsAddress?: boolean;
}

export interface Resolver {
  reverse(address: string): Promise<readonly string[]>;
  lookup(name: string): Promise<readonly string[]>;
}

export const systemResolver: Resolver = {
  reverse,
  lookup: async (name) => (await lookup(name, { all: true })).map(({ address }) => address),
};

/** If there are several CNs, as in Active Directory certificates, the last applies. etcd does the same. */
export function lastCommonName(names: unknown): string | undefined {
  const name: unknown = Array.isArray(names) ? names.at(-1) : names;
  return typeof name === 'string' ? name : undefined;
}

export const commonNameOf = (certificate: X509Certificate): string | undefined =>
  lastCommonName(certificate.toLegacyObject().subject?.CN);

/** Whether a SAN matches the host. A wildcard stands for exactly one label. */
const names = (certificate: X509Certificate, host: string): boolean =>
  isIP(host) === 0
    ? certificate.checkHost(host, { subject: 'never', partialWildcards: false }) !== undefined
    : certificate.checkIP(host) !== undefined;

export const hasAllowedName = (certificate: X509Certificate, allowed: AllowedNames): boolean =>
  allowed.kind === 'common-names'
    ? allowed.names.includes(commonNameOf(certificate) ?? '')
    : allowed.names.some((name) => names(certificate, name));

interface Names {
  readonly dns: readonly string[];
  readonly hasAddresses: boolean;
}

function namesIn({ subjectAltName = '' }: X509Certificate): Names {
  const entries = subjectAltName.split(', ');
  return {
    dns: entries.flatMap((entry) => (entry.startsWith('DNS:') ? [entry.slice(4).toLowerCase()] : [])),
    hasAddresses: entries.some((entry) => entry.startsWith('IP Address:')),
  };
}

/**
 * Whether a member at `address` may use this certificate. As in etcd, one of the following must hold:
 * - An IP SAN equals the address.
 * - A reverse lookup of the address matches a DNS SAN, or a DNS SAN resolves to the address.
 * - The certificate has neither IP nor DNS SANs.
 *
 * The result is synchronous unless names must be resolved.
 */
export function matchesRemoteAddress(
  certificate: X509Certificate,
  address: string,
  resolver: Resolver,
): true | false | Promise<boolean> {
  const { dns, hasAddresses } = namesIn(certificate);
  if (!hasAddresses && dns.length === 0) return true;
  if (hasAddresses && certificate.checkIP(address) !== undefined) return true;
  return dns.length > 0 && isHostIn(dns, address, resolver);
}

const none = (): readonly string[] => [];

async function isHostIn(dns: readonly string[], address: string, resolver: Resolver): Promise<boolean> {
  const wildcards = dns.filter((name) => name.startsWith('*.')).map((name) => name.slice(1));
  const hosts = dns.filter((name) => !name.startsWith('*.'));
  const found = (await resolver.reverse(address).catch(none)).map((name) => name.toLowerCase().replace(/\.$/, ''));
  if (found.some((name) => hosts.includes(name) || wildcards.some((end) => name.endsWith(end)))) return true;
  for (const host of hosts) {
    if ((await resolver.lookup(host).catch(none)).includes(address)) return true;
  }
  return false;
}
