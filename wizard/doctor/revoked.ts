// A user's certificate is usually revoked on purpose, so the way back to access is only one of two choices.

import { type LedgerLookup, readCertificate } from '#pki';
import { issuedVerifyTargets, plannedVerifyTargets, type VerifyTarget } from '../certificates/verify/subject.js';
import type { NextStep } from '../errors/hints.js';
import { rootUserAndRole } from '../plan/plan.js';
import { quoteIfNeeded } from '../util/format.js';
import type { Workspace } from '../workspace.js';
import { type DoctorFinding, withHint } from './finding.js';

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

/** Turns the errors about such certificates into notes. A revoked CA remains an error. */
export async function withIntendedRevocations(
  found: readonly DoctorFinding[],
  { plan, dir }: Workspace,
  ledger: LedgerLookup | undefined,
): Promise<DoctorFinding[]> {
  if (!found.some(({ code }) => code === 'revoked')) return [...found];
  const targets = [...(await plannedVerifyTargets(plan, dir)), ...(await issuedVerifyTargets(dir))];
  const targetsByPath = new Map(targets.map((target) => [target.certificate, target]));
  const notedUsers = new Set<string>();
  const rated: DoctorFinding[] = [];
  for (const each of found) {
    const target = each.code === 'revoked' ? targetsByPath.get(each.where) : undefined;
    const choices = target && choicesFor(target, each);
    if (choices === undefined || !ledger?.find((await readCertificate(each.where)).serial)?.revocation) {
      rated.push(each);
      continue;
    }
    // Neither choice is offered as the command to run.
    rated.push({ ...withHint(each, choices), severity: 'info', command: undefined });
    if (target?.commonName !== undefined) notedUsers.add(`user ${quoteIfNeeded(target.commonName)}`);
  }
  return rated.filter(({ code, where }) => !(code === 'user-without-certificate' && notedUsers.has(where)));
}
