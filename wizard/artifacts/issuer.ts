import { type KeyObject, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import {
  type Authority,
  certificateKeyType,
  isSignedBy,
  type KeyType,
  keyFromPem,
  keyIdOf,
  type LeafRequest,
  type Ledger,
  readCertificates,
  stateOf,
} from '#pki';
import { issuedFolder, pkiFolder } from '../dir/layout.ts';
import { hasCaMarker, outgoingCaFolders, rotationReplacesKeys, serverCaFolder } from '../dir/rotation-stage.ts';
import type { ArtifactRunContext } from './run-context.ts';

// Which CA signs a certificate during a rotation, and whether its key is kept.

interface Requested {
  /** Of the certificate, relative to DIR. */
  readonly path: string;
  readonly request: LeafRequest;
}

/**
 * Whether clients verify this certificate, so that it stays with the old CA until `--finish`. With `--new-keys` the
 * portal's does not: invited users enrol again, and pin its new key.
 */
export function isSignedByServerCa({ path, request: { profile } }: Requested, withNewKeys: boolean): boolean {
  if (path.startsWith(issuedFolder('')) || (profile !== 'server' && profile !== 'peer')) return false;
  return !(withNewKeys && /(^|\/)portal\/server\.crt$/.test(path));
}

/** The folder of the CA that signs this certificate. */
export const issuerFolderOf = async (dir: string, artifact: Requested): Promise<string> =>
  isSignedByServerCa(artifact, await rotationReplacesKeys(dir)) ? serverCaFolder(dir) : pkiFolder;

export const openIssuer = async (run: ArtifactRunContext, artifact: Requested): Promise<Authority> =>
  (await issuerFolderOf(run.dir, artifact)) === pkiFolder ? run.authority() : run.serverAuthority();

/**
 * Whether the existing key must not be certified by `issuer`. The new CA of a rotation with `--new-keys` certifies no
 * old key, and no CA certifies the key of a revoked certificate, which a rotation leaves in place.
 * @param path - of the certificate, relative to DIR
 */
export async function needsNewKey(run: ArtifactRunContext, path: string, issuer: Authority): Promise<boolean> {
  const { dir } = run;
  const [present] = await readCertificates(join(dir, path)).catch(() => []);
  if (present !== undefined && isSignedBy(present, issuer.certificate)) return false;
  if (present !== undefined && issuer.ledger.revocationOf(present.serial) !== undefined) return true;
  return (
    (await rotationReplacesKeys(dir)) &&
    issuer === (await run.authority()) &&
    !(await hasCaMarker(dir, pkiFolder, 'leaked'))
  );
}

/**
 * Whether the key's access was revoked: its latest certificate is revoked, and no other is valid. A new certificate
 * would let the holder of a lost key back in, because certificates are not secret.
 */
export function isRevokedKey(ledger: Ledger, subject: string, key: KeyObject, now: Date): boolean {
  const all = [...ledger.select({ now, subject })];
  if (all.every(({ revocation }) => revocation === undefined)) return false;
  const own = all.filter(({ serial }) => {
    const pem = ledger.certificateOf(serial);
    return pem !== undefined && keyIdOf(new X509Certificate(pem).publicKey) === keyIdOf(key);
  });
  const latest = own.toSorted((a, b) => a.at.localeCompare(b.at)).at(-1);
  return latest?.revocation !== undefined && own.every((entry) => stateOf(entry, now) !== 'issued');
}

/**
 * Whether `issuer` would refuse this private key.
 * @param path - names it in errors
 */
export async function isCompromised(issuer: Authority, keyPem: string, path: string): Promise<boolean> {
  const ids = (await issuer.otherCompromisedKeys?.()) ?? issuer.ledger.compromisedKeys();
  return ids.size > 0 && ids.has(keyIdOf(keyFromPem(keyPem, path)));
}

/**
 * Whether a rotation replaces the existing key, because the plan names another type. Those of `cert issue` may have
 * been given their type on purpose, so they are kept.
 */
export async function changesKeyType(
  { dir }: ArtifactRunContext,
  { path, keyType }: { readonly path: string; readonly keyType: KeyType },
  issuer: Authority,
): Promise<boolean> {
  if (path.startsWith(issuedFolder('')) || (await outgoingCaFolders(dir)).length === 0) return false;
  const [present] = await readCertificates(join(dir, path)).catch(() => []);
  return present !== undefined && certificateKeyType(present) !== keyType && !isSignedBy(present, issuer.certificate);
}
