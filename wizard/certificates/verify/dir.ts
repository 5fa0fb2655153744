// Verifies all certificates in DIR.

import type { LedgerLookup } from '#pki';
import type { Plan } from '../../plan/plan.ts';
import { authorityPaths, issuedVerifyTargets, plannedVerifyTargets, unreadableIssuedFolders } from './subject.ts';
import {
  type VerificationResult,
  type VerifyOptions,
  verifyCertificates,
  verifyCrlCopies,
  verifyCrls,
  verifyDirAuthority,
  verifyTrustBundles,
} from './verify.ts';

/** Verifies everything in DIR. */
export async function verifyDir(
  plan: Plan,
  register: LedgerLookup | undefined,
  options: VerifyOptions,
): Promise<VerificationResult[]> {
  const { dir, dirState } = options;
  const authority = authorityPaths(dir);
  const { verified, list } = await verifyCrls(authority.lists, authority.certificate, options);
  const subjects = [...(await plannedVerifyTargets(plan, dirState)), ...(await issuedVerifyTargets(dir))];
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
