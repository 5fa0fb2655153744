// A user's certificate is usually revoked on purpose, so the way back to access is only one of two choices.

import { type RevocationEntry, readCertificate } from '#pki';
import { issuedVerifyTargets, plannedVerifyTargets, type VerifyTarget } from '../certificates/verify/subject.ts';
import { withDirLedger } from '../dir/authority.ts';
import type { Workspace } from '../members/workspace.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import type { NextStep } from '../util/errors/hints.ts';
import { quoteIfNeeded } from '../util/format.ts';
import { type DoctorFinding, doctorInfoFinding } from './finding.ts';

/** Undefined for the certificates that the cluster depends on: those of members and of root. */
function choicesFor({ use, maker }: VerifyTarget, { hint }: DoctorFinding): NextStep[] | undefined {
  if (maker === 'other') return undefined;
  if ('profile' in maker) return [{ text: `if it is no longer needed, delete its files; otherwise: ${hint}` }];
  if (use !== 'client' || maker.plan === rootUserAndRole) return undefined;
  return [
    { text: 'to issue a new kit', command: ['cert', 'renew', maker.plan, '--new-key'] },
    { text: 'if its access is to end', command: ['user', 'remove', maker.plan] },
  ];
}

/** The ledger also has the revocations of the CAs that a rotation has replaced. */
async function findRevocation(dir: string, path: string): Promise<RevocationEntry | undefined> {
  // Another finding reports an unreadable certificate.
  const certificate = await readCertificate(path).catch(() => undefined);
  return certificate && withDirLedger({ dir }, (ledger) => ledger.revocationOf(certificate.serial));
}

/**
 * Replaces all findings about such a certificate with one note: it no longer matters that it has expired, or that its
 * CA was replaced. A revoked CA remains an error. Call this only if the ledger can be read.
 */
export async function withIntendedRevocations(
  found: readonly DoctorFinding[],
  { plan, dir, dirState }: Workspace,
): Promise<DoctorFinding[]> {
  let rated = [...found];
  for (const target of [...(await plannedVerifyTargets(plan, dirState)), ...(await issuedVerifyTargets(dir))]) {
    const { certificate: path, title, commonName } = target;
    const own = found.filter(({ where }) => where === path);
    const first = own.find(({ code }) => code === 'revoked') ?? own[0];
    const choices = first && choicesFor(target, first);
    const revocation = choices && (await findRevocation(dir, path));
    if (choices === undefined || revocation === undefined) continue;
    const what = `${title}: revoked at ${revocation.at} (${revocation.reason})`;
    const isReplaced = ({ code, where }: DoctorFinding): boolean =>
      where === path ||
      (code === 'user-without-certificate' &&
        commonName !== undefined &&
        where === `user ${quoteIfNeeded(commonName)}`);
    // Neither choice is offered as the command to run.
    const note = { ...doctorInfoFinding('revoked', path, what, choices), command: undefined };
    rated = [...rated.filter((each) => !isReplaced(each)), note];
  }
  return rated;
}
