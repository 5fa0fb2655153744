// All CAs that DIR has or had, and what they have revoked. Distinguishes DIR from an older copy, and from the folder of
// another cluster.

import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import {
  type AuthorityChain,
  authorityFiles,
  crlNumberOf,
  haveSameKey,
  issuersOf,
  type Ledger,
  parseCertificate,
  pathExists,
  readCertificates,
  readRevocationList,
  toTrustAnchorPem,
} from '#pki';
import { withDirLedger } from './authority.ts';
import { knownCaFolders } from './rotation-stage.ts';

export interface CrlSummary {
  /** The issuer's name: DER in hexadecimal. */
  readonly issuer: string;
  /** The CRL number, which increases with each list of that issuer. */
  readonly number: number;
  readonly serials: ReadonlySet<string>;
}

export interface KnownAuthority {
  /** Relative to DIR. */
  readonly folder: string;
  /** Its root certificate: DER in base64. */
  readonly root: string;
  /** The root and intermediate certificates: DER in base64. */
  readonly chain: readonly string[];
  readonly list: CrlSummary | undefined;
}

/** @throws {@link PkiError} `list-unreadable`, or a file error */
export async function readCrlSummary(path: string): Promise<CrlSummary> {
  const { issuer, revoked = [], extensions } = await readRevocationList(path);
  return {
    issuer: issuer.toString('hex'),
    number: crlNumberOf({ extensions }),
    serials: new Set(revoked.map(({ serial }) => serial)),
  };
}

/**
 * Lists the CAs that DIR has or had, the signing CA first. It reads no keys, which may be offline or deleted.
 * @throws {@link PkiError} if a certificate can't be read
 */
export async function knownAuthorities(dir: string): Promise<readonly KnownAuthority[]> {
  const folders = await knownCaFolders(dir);
  const found = await Promise.all(
    folders.map(async (folder) => {
      const path = join(dir, folder, authorityFiles.certificate);
      if (!(await pathExists(path))) return [];
      const chain = (await readCertificates(path)).map(({ pem }) => new X509Certificate(pem).raw.toString('base64'));
      const list = await readCrlSummary(join(dir, folder, authorityFiles.crlDer)).catch(() => undefined);
      return [{ folder, root: chain.at(-1) ?? '', chain, list }];
    }),
  );
  return found.flat();
}

/**
 * The serials that DIR has revoked: those on its lists, and those that have left the lists because their certificates
 * expired.
 */
export async function revokedSerials(dir: string, known: readonly KnownAuthority[]): Promise<ReadonlySet<string>> {
  const serials = new Set(known.flatMap(({ list }) => [...(list?.serials ?? [])]));
  const now = new Date();
  for (const { folder } of known) {
    if (!(await pathExists(join(dir, folder, authorityFiles.ledger)))) continue;
    const entries = await withDirLedger({ dir }, (ledger) => [...ledger.select({ now, states: ['revoked'] })], folder);
    for (const { serial, notAfter } of entries) if (new Date(notAfter) < now) serials.add(serial);
  }
  return serials;
}

/** Returns the serials that are on another revocation list, such as a host's, but that DIR has not revoked. */
export async function serialsNotRevokedInDir(
  dir: string,
  known: readonly KnownAuthority[],
  { serials }: CrlSummary,
): Promise<readonly string[]> {
  const unlisted = [...serials].filter((serial) => !known.some(({ list }) => list?.serials.has(serial)));
  if (unlisted.length === 0) return [];
  const revoked = await revokedSerials(dir, known);
  return unlisted.filter((serial) => !revoked.has(serial));
}

/** The CAs that DIR has or had, each with its folder. */
export async function readKnownChains(dir: string): Promise<readonly (AuthorityChain & { readonly folder: string })[]> {
  return (await knownAuthorities(dir)).flatMap(({ folder, chain }) => {
    const [certificate, ...issuers] = chain.map((der) => parseCertificate(Buffer.from(der, 'base64'), folder));
    return certificate === undefined ? [] : [{ folder, certificate, issuers }];
  });
}

/** The chains of the CAs in these folders. It skips those that are missing or unreadable, which other checks report. */
export async function readChains(dir: string, folders: readonly string[]): Promise<readonly AuthorityChain[]> {
  const read = async (folder: string): Promise<AuthorityChain[]> => {
    const [certificate, ...others] = await readCertificates(join(dir, folder, authorityFiles.certificate));
    return [{ certificate, issuers: issuersOf(certificate, others) ?? others }];
  };
  return (await Promise.all(folders.map((folder) => read(folder).catch(() => [])))).flat();
}

/** A CA of DIR, as a host's report shows it. */
export interface OwnedAuthority extends KnownAuthority {
  /** Each form in which a member's CA file may have this CA: the base64 text of a PEM block. */
  readonly anchors: readonly string[];
}

/** All certificates for the key of an intermediate CA. A host keeps the earlier one until it gets the renewed one. */
async function readRenewals(dir: string, { folder, chain: [own = '', ...issuers] }: KnownAuthority): Promise<string[]> {
  if (issuers.length === 0) return [];
  const { pem } = parseCertificate(Buffer.from(own, 'base64'), folder);
  const read = (ledger: Ledger): string[] =>
    [...ledger.select({ now: new Date(), profiles: ['intermediate'] })]
      .flatMap(({ serial }) => ledger.certificateOf(serial) ?? [])
      .filter((other) => haveSameKey({ pem }, { pem: other }));
  // The ledger of a retired CA may have been deleted.
  return [pem, ...(await withDirLedger({ dir }, read, folder).catch(() => []))];
}

export async function readOwnedAuthorities(dir: string): Promise<readonly OwnedAuthority[]> {
  const owned: OwnedAuthority[] = [];
  for (const known of await knownAuthorities(dir)) {
    const blocks = (await readRenewals(dir, known)).flatMap((pem) => [pem, toTrustAnchorPem({ pem })]);
    const bodies = blocks.map((block) => block.replace(/^[#-].*|\s/gm, ''));
    owned.push({ ...known, anchors: [...new Set([known.root, ...bodies])] });
  }
  return owned;
}
