import { join } from 'node:path';
import {
  authorityState,
  type Certificate,
  certificateKeyType,
  certificatesOf,
  defaultKeyType,
  readCertificate,
  readCertificates,
} from '#pki';
import { listCertificates } from '../certificates/managed.ts';
import { issuedFolder, pkiFolder } from '../dir/layout.ts';
import type { Workspace } from '../members/workspace.ts';
import { manualPath } from '../version.ts';
import { type DoctorFinding, doctorInfoFinding } from './finding.ts';

const datedKeyTypes: Readonly<Record<string, string>> = { 'ecdsa-p256': 'a P-256', ed25519: 'an Ed25519' };

/** A rotation keeps the keys of `cert issue`. */
async function issuedKeyFindings({ plan, dir, dirState }: Workspace): Promise<DoctorFinding[]> {
  const found: DoctorFinding[] = [];
  for (const { name, artifact } of await listCertificates(plan, dirState)) {
    if (!name.startsWith(issuedFolder('')) || artifact.kind !== 'key-pair' || artifact.keyType in datedKeyTypes)
      continue;
    const path = join(dir, artifact.path);
    const type = datedKeyTypes[certificateKeyType(await readCertificate(path)) ?? ''];
    const hint = [{ command: ['cert', 'renew', name, '--new-key'] }];
    if (type !== undefined) found.push(doctorInfoFinding('key-type-dated', path, `it has ${type} key`, hint));
  }
  return found;
}

function datedCaFindings(authorities: readonly Certificate[], where: string, hint: string): DoctorFinding[] {
  for (const certificate of authorities) {
    const type = datedKeyTypes[certificateKeyType(certificate) ?? ''];
    if (type !== undefined)
      return [doctorInfoFinding('ca-key-type', where, `${certificate.commonName} has ${type} key`, hint)];
  }
  return [];
}

/** For a CA without a plan. Other checks report a file that is unreadable. */
export async function caFileKeyTypeFindings(path: string): Promise<DoctorFinding[]> {
  const authorities = await readCertificates(path).catch(() => []);
  return datedCaFindings(authorities, path, 'when you next replace this CA, give the new one a P-384 key');
}

/**
 * One note if the CA, or a CA above it, has a key type that is no longer recommended; otherwise one for each such key
 * in issued/.
 */
export async function keyTypeFindings(workspace: Workspace): Promise<DoctorFinding[]> {
  const ca = await authorityState(join(workspace.dir, pkiFolder));
  if (ca.state !== 'whole') return [];
  const hint = `${manualPath('how-to/ca-rotation')} shows how to move to pki.keyType: ${defaultKeyType}`;
  const found = datedCaFindings(certificatesOf(ca), 'the CA', hint);
  return found.length > 0 ? found : issuedKeyFindings(workspace);
}
