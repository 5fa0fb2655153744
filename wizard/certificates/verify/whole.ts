// Verifies all certificates in DIR.

import { join } from 'node:path';
import { type Ledger, openLedger, PkiError, type Register, readCertificates } from '#pki';
import type { Plan } from '../../plan/plan.js';
import { pkiFolder } from '../../workspace/layout.js';
import { authorityPaths, issuedSubjects, planSubjects } from './subject.js';
import {
  type Verified,
  type VerifyOptions,
  verifyCopies,
  verifyLists,
  verifyOwnAuthority,
  verifySubjects,
  verifyTrust,
} from './verify.js';

/** Opens the ledger of the CA in DIR for `work`. If there is none, the certificates are verified without it. */
export async function withRegister<Result>(
  dir: string,
  note: (text: string) => void,
  work: (register: Register | undefined) => Promise<Result>,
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
  register: Register | undefined,
  options: VerifyOptions,
): Promise<Verified[]> {
  const { dir } = options;
  const authority = authorityPaths(dir);
  const { verified, list } = await verifyLists(authority.lists, authority.certificate, options);
  const subjects = [...planSubjects(plan, dir), ...(await issuedSubjects(dir))];
  return [
    await verifyOwnAuthority(options),
    ...verified,
    ...(await verifyTrust(plan, options)),
    ...(await verifyCopies(plan, options)),
    ...(await verifySubjects(subjects, { list, register }, options)),
  ];
}
