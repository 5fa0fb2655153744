// Verifies all certificates in DIR.

import { join } from 'node:path';
import { type Ledger, type LedgerLookup, openLedger, PkiError, readCertificates } from '#pki';
import type { Plan } from '../../plan/plan.js';
import { pkiFolder } from '../../workspace/layout.js';
import { authorityPaths, issuedVerifyTargets, plannedVerifyTargets } from './subject.js';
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
  note: (text: string) => void,
  work: (register: LedgerLookup | undefined) => Promise<Result>,
): Promise<Result> {
  let ledger: Ledger;
  try {
    ledger = await openLedger(join(dir, pkiFolder));
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    if (error.code !== 'authority-absent') note(`note: the ledger was not checked: ${error.message}`);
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
  const subjects = [...plannedVerifyTargets(plan, dir), ...(await issuedVerifyTargets(dir))];
  return [
    await verifyDirAuthority(options),
    ...verified,
    ...(await verifyTrustBundles(plan, options)),
    ...(await verifyCrlCopies(plan, options)),
    ...(await verifyCertificates(subjects, { list, register }, options)),
  ];
}
