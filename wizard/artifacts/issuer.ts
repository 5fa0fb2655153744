import { join } from 'node:path';
import { type Authority, type Request, readCertificates, signedBy } from '#pki';
import { issuedFolder, pkiFolder } from '../workspace/layout.js';
import { isMarked, replacesKeys, serverAuthorityOf } from '../workspace/rotation-stage.js';
import type { RunContext } from './run-context.js';

// Which CA signs a certificate during a rotation, and whether its key is kept.

interface Requested {
  /** Of the certificate, relative to DIR. */
  readonly path: string;
  readonly request: Request;
}

/**
 * Whether clients verify this certificate, so that it stays with the old CA until `--finish`. With `--new-keys` the portal's does not:
 * invited users enrol again, and pin its new key.
 */
export function followsServers({ path, request: { profile } }: Requested, withNewKeys: boolean): boolean {
  if (path.startsWith(issuedFolder('')) || (profile !== 'server' && profile !== 'peer')) return false;
  return !(withNewKeys && /(^|\/)portal\/server\.crt$/.test(path));
}

/** The folder of the CA that signs this certificate. */
export const issuerFolderOf = async (dir: string, artifact: Requested): Promise<string> =>
  followsServers(artifact, await replacesKeys(dir)) ? serverAuthorityOf(dir) : pkiFolder;

export const issuerOf = async (run: RunContext, artifact: Requested): Promise<Authority> =>
  (await issuerFolderOf(run.dir, artifact)) === pkiFolder ? run.authority() : run.serverAuthority();

/**
 * Whether the existing key must not be certified by `issuer`. The new CA of a rotation with `--new-keys` certifies no key from before.
 * Nor does any CA take over the key of a revoked certificate, which a rotation leaves in place.
 * @param path of the certificate, relative to DIR
 */
export async function needsNewKey(run: RunContext, path: string, issuer: Authority): Promise<boolean> {
  const { dir } = run;
  const [present] = await readCertificates(join(dir, path)).catch(() => []);
  if (present !== undefined && signedBy(present, issuer.certificate)) return false;
  if (present !== undefined && issuer.ledger.revocationOf(present.serial) !== undefined) return true;
  return (await replacesKeys(dir)) && issuer === (await run.authority()) && !(await isMarked(dir, pkiFolder, 'leaked'));
}
