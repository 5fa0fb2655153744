// Verifies all certificates in DIR.

import { join } from 'node:path';
import { type Ledger, type LedgerLookup, openLedger, PkiError, readCertificates } from '#pki';
import { pkiFolder } from '../../dir/layout.js';
import type { SkippedCheck } from '../../errors/skipped.js';
import type { Plan } from '../../plan/plan.js';
import { authorityPaths, issuedVerifyTargets, plannedVerifyTargets, unreadableIssuedFolders } from './subject.js';
import {
  type VerificationResult,
  type VerifyOptions,
  verifyCertificates,
  verifyCrlCopies,
  verifyCrls,
  verifyDirAuthority,
  verifyTrustBundles,
} from './verify.js';

/** Opens the ledger of the CA in DIR for `work`. If there is none, the certificates are verified without it. */
export async function withOptionalLedger<Result>(
  dir: string,
  skip: (check: SkippedCheck) => void,
  work: (register: LedgerLookup | undefined) => Promise<Result>,
): Promise<Result> {
  let ledger: Ledger;
  try {
    ledger = await openLedger(join(dir, pkiFolder));
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    if (error.code !== 'authority-absent')
      skip({ where: dir, check: 'comparison with the ledger', why: error.message });
    return work(undefined);
  }
  try {
    const authorities = await readCertificates(authorityPaths(dir).certificate);
    return await work({ authorities, find: (serial) => ledger.find(serial) });
  } finally {
    await ledger.close();
  }
}

/** Verifies everything in DIR. */
export async function verifyDir(
  plan: Plan,
  register: LedgerLookup | undefined,
  options: VerifyOptions,
): Promise<VerificationResult[]> {
  const { dir } = options;
  const authority = authorityPaths(dir);
  const { verified, list } = await verifyCrls(authority.lists, authority.certificate, options);
  const subjects = [...(await plannedVerifyTargets(plan, dir)), ...(await issuedVerifyTargets(dir))];
  const skipped = await unreadableIssuedFolders(dir);
  if (list === undefined)
    skipped.push({ where: dir, check: 'comparison with the revocation list', why: 'no valid list' });
  return [
    { ...(await verifyDirAuthority(options)), skipped },
    ...verified,
    ...(await verifyTrustBundles(plan, options)),
    ...(await verifyCrlCopies(plan, options)),
    ...(await verifyCertificates(subjects, { list, register }, options)),
  ];
}
