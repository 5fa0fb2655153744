// Creates a new revocation list in the folder of a CA.
import { join } from 'node:path';
import { publicMode, replaceFile } from '../files/write-files.ts';
import type { Authority } from './authority.ts';
import { authorityFiles } from './folder.ts';

export interface RenewCrlOptions {
  readonly authority: Authority;
  readonly folder: string;
  readonly now: Date;
  /**
   * Validity in days of this list and later ones. Default: the previous value, or until the CA expires if there is
   * none.
   */
  readonly days?: number | undefined;
  /** The new list's number must be higher than this, for example to supersede another CA's list. */
  readonly after?: number | undefined;
}

/**
 * Signs a list of all revoked certificates with the next number, and writes it as PEM and DER. After an interruption,
 * the ledger still reports that a new list is needed (`listState().pending`).
 * @returns The number of certificates in the list.
 * @throws {@link PkiError} if a file cannot be written.
 */
export async function renewRevocationList({ authority, folder, now, days, after }: RenewCrlOptions): Promise<number> {
  const { ledger, certificate } = authority;
  const next = await ledger.beginList({ now, days, after, authorityEnds: certificate.notAfter });
  const { pem, der } = await authority.signRevocationList(next);
  await replaceFile(join(folder, authorityFiles.crlDer), der, publicMode);
  await replaceFile(join(folder, authorityFiles.crlPem), pem, publicMode);
  await ledger.endList(next);
  return next.revocations.length;
}
