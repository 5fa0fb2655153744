import { hash } from 'node:crypto';
import { join } from 'node:path';
import { type AuthorityState, authorityState, modeOf, readBytes, readRevocationList } from '#pki';
import { pkiFolder, revocationListSizeMax } from '../dir/layout.js';
import { revocationsOf, trustOf } from '../dir/rotation-stage.js';

/** What artifacts are compared with, beside the plan. */
export interface Reference {
  readonly now: Date;
  readonly authority: AuthorityState;
  /** The trusted root certificates in PEM; undefined without a complete CA. */
  readonly trust: string | undefined;
  /** SHA-256 of the revocation list; undefined if there is none. */
  readonly crl: string | undefined;
  /** Serial numbers on the revocation list. */
  readonly revokedSerials: ReadonlySet<string>;
}

/** Reads the CA of DIR. @throws PkiError for file system errors */
export async function readReference(dir: string, now: Date): Promise<Reference> {
  const authority = await authorityState(join(dir, pkiFolder));
  const list = await revocationsOf(dir);
  const crl = await digestIfPresent(list);
  return {
    now,
    authority,
    trust: authority.state === 'whole' ? await trustOf(dir) : undefined,
    crl,
    revokedSerials: crl === undefined ? new Set() : await serialsOn(list),
  };
}

/** Revocation lists are compared by their SHA-256, because they may be too large to keep. */
export const digestOf = (content: Buffer): string => hash('sha256', content);

export const digestIfPresent = async (path: string): Promise<string | undefined> =>
  (await modeOf(path)) === undefined ? undefined : digestOf(await readBytes(path, revocationListSizeMax));

/** The serial numbers on a revocation list; none if it can't be read, which `cert verify` reports. */
export async function serialsOn(path: string): Promise<ReadonlySet<string>> {
  const { revoked = [] } = await readRevocationList(path).catch(() => ({ revoked: [] }));
  return new Set(revoked.map(({ serial }) => serial));
}
