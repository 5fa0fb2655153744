import { hash } from 'node:crypto';
import { join } from 'node:path';
import {
  type AuthorityChain,
  type AuthorityState,
  authorityState,
  type LedgerLookup,
  modeOf,
  PkiError,
  readBytes,
  readRevocationList,
} from '#pki';
import { readChains } from '../dir/authority-history.ts';
import { crlFileName, maxCrlBytes, pkiFolder } from '../dir/layout.ts';
import {
  outgoingCaFolders,
  readAdoptedServerCas,
  readTrustBundle,
  rotationReplacesKeys,
  serverCaFolder,
  trustedCaFolders,
} from '../dir/rotation-stage.ts';
import type { EngineName } from '../plan/plan.ts';
import { readMemberCrl } from './member-trust.ts';

/** What artifacts are compared with, beside the plan. */
export interface PkiState {
  readonly now: Date;
  readonly authority: AuthorityState;
  /** The CA that signs the certificates of members. It differs from `authority` only during a rotation. */
  readonly serverAuthority: AuthorityState;
  /** Whether a rotation with `--new-keys` is in progress. */
  readonly replacesKeys: boolean;
  /** Whether a replaced CA is still trusted. */
  readonly hasOutgoingCa: boolean;
  /** The root certificates that clients trust, in PEM; undefined without a complete CA. */
  readonly trust: string | undefined;
  /** Additional CA certificates with which clients verify the members of an adopted cluster, in PEM. */
  readonly serverCas: string;
  /** The cluster's trusted CAs with their issuers. */
  readonly chains: readonly AuthorityChain[];
  /** SHA-256 of the members' revocation file; undefined if there is no list. */
  readonly crl: Readonly<Record<EngineName, string | undefined>>;
  /** Serial numbers on the revocation lists. */
  readonly revokedSerials: ReadonlySet<string>;
  /** The ledger of `authority`, if it is open. It only saves time. */
  readonly register?: LedgerLookup | undefined;
}

/**
 * Reads the CA of DIR.
 * @throws {@link PkiError} for file system errors
 */
export async function readPkiState(dir: string, now: Date): Promise<PkiState> {
  const authority = await authorityState(join(dir, pkiFolder));
  const isWhole = authority.state === 'whole';
  const servers = await serverCaFolder(dir);
  const folders = [pkiFolder, ...(await outgoingCaFolders(dir))];
  const serials = await Promise.all(folders.map((folder) => readCrlSerials(join(dir, folder, crlFileName))));
  const trust = isWhole ? await readTrustBundle(dir) : undefined;
  return {
    now,
    authority,
    serverAuthority: servers === pkiFolder ? authority : await authorityState(join(dir, servers)),
    replacesKeys: await rotationReplacesKeys(dir),
    hasOutgoingCa: folders.length > 1,
    trust,
    serverCas: trust === undefined ? '' : await readAdoptedServerCas(dir, trust),
    chains: await readChains(dir, await trustedCaFolders(dir)),
    crl: { etcd: await crlDigest(dir, 'etcd'), included: await crlDigest(dir, 'included') },
    revokedSerials: new Set(serials.flatMap((each) => [...each])),
  };
}

const crlDigest = (dir: string, engine: EngineName): Promise<string | undefined> =>
  readMemberCrl(dir, engine).then(digestOf, (error: unknown) => {
    if (error instanceof PkiError && error.code === 'file-missing') return undefined;
    throw error;
  });

/** Revocation lists are compared by their SHA-256, because they may be too large to keep. */
export const digestOf = (content: Buffer): string => hash('sha256', content);

export const digestIfPresent = async (path: string): Promise<string | undefined> =>
  (await modeOf(path)) === undefined ? undefined : digestOf(await readBytes(path, maxCrlBytes));

/** The serial numbers on a revocation list; none if it can't be read, so that reports work. Nothing is issued then. */
export async function readCrlSerials(path: string): Promise<ReadonlySet<string>> {
  const { revoked = [] } = await readRevocationList(path).catch(() => ({ revoked: [] }));
  return new Set(revoked.map(({ serial }) => serial));
}
