import { join } from 'node:path';
import { authorityState, certificateKeyType, certificatesOf, defaultKeyType, readCertificate } from '#pki';
import { listCertificates } from '../certificates/managed.js';
import type { Plan } from '../plan/plan.js';
import { manualPath } from '../version.js';
import { issuedFolder, pkiFolder } from '../workspace/layout.js';
import { type DoctorFinding, doctorInfoFinding } from './finding.js';

const datedKeyTypes: Readonly<Record<string, string>> = { 'ecdsa-p256': 'a P-256', ed25519: 'an Ed25519' };

/** A rotation keeps the keys of `cert issue`. */
async function issuedKeyFindings(plan: Plan, dir: string): Promise<DoctorFinding[]> {
  const found: DoctorFinding[] = [];
  for (const { name, artifact } of await listCertificates(plan, dir)) {
    if (!name.startsWith(issuedFolder('')) || artifact.kind !== 'key-pair' || artifact.keyType in datedKeyTypes)
      continue;
    const path = join(dir, artifact.path);
    const type = datedKeyTypes[certificateKeyType(await readCertificate(path)) ?? ''];
    const hint = [{ command: ['cert', 'renew', name, '--new-key'] }];
    if (type !== undefined) found.push(doctorInfoFinding('key-type-dated', path, `it has ${type} key`, hint));
  }
  return found;
}

/** One note if the CA, or a CA above it, has a key type that is no longer recommended; otherwise one for each such key in issued/. */
export async function keyTypeFindings(plan: Plan, dir: string): Promise<DoctorFinding[]> {
  const ca = await authorityState(join(dir, pkiFolder));
  if (ca.state !== 'whole') return [];
  for (const certificate of certificatesOf(ca)) {
    const type = datedKeyTypes[certificateKeyType(certificate) ?? ''];
    if (type === undefined) continue;
    const hint = `${manualPath('how-to/ca-rotation')} shows how to move to pki.keyType: ${defaultKeyType}`;
    return [doctorInfoFinding('ca-key-type', 'the CA', `${certificate.commonName} has ${type} key`, hint)];
  }
  return issuedKeyFindings(plan, dir);
}
