// A certificate signs in as the user of its name. So a removed user's name can be used again only when their
// certificates are rejected.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { WizardError } from '../errors/errors.js';
import { command, renderHint } from '../errors/hints.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { quoteIfNeeded } from '../util/format.js';
import { removedAdoptedUsers } from '../workspace/adoption.js';
import { withDirLedger } from '../workspace/authority.js';
import { pkiFolder } from '../workspace/layout.js';
import { readUnconfirmedRevocations } from '../workspace/unconfirmed-revocations.js';
import { enforcementSteps, isAccepted, probeRevocations, type RevocationTarget } from './revocations.js';
import { membersOf } from './verification.js';

/** Whether a certificate from before the adoption is known for this name, so that it could be revoked. */
export async function hasKnownCertificate(dir: string, subject: string, now: Date): Promise<boolean> {
  if (!(await pathExists(join(dir, pkiFolder)))) return false;
  return withDirLedger({ dir }, (ledger) => {
    const found = [...ledger.select({ now, subject })].filter(({ foundAt }) => foundAt !== undefined);
    return found.length > 0 && found.every(({ revocation, notAfter }) => revocation || Date.parse(notAfter) <= +now);
  });
}

const refusal = (name: string, why: string, otherwise: string): WizardError =>
  new WizardError('answer-refused', `the name ${quoteIfNeeded(name)} can't be used again: ${why}`, {
    hint: `choose another name. Or, ${otherwise}`,
  });

/**
 * Call it before users get these names. A member that does not respond is trusted to get the revocation list only if
 * Quorate provides its files.
 * @throws WizardError `answer-refused`
 */
export async function refuseReadmission(target: RevocationTarget, names: readonly string[]): Promise<void> {
  const { plan, dir, now } = target;
  if (names.length === 0) return;
  for (const name of (await removedAdoptedUsers(dir)).filter((each) => names.includes(each))) {
    if (await hasKnownCertificate(dir, name, now())) continue;
    const why =
      'the removed user may have a certificate from before the adoption, which was not found and so not revoked';
    throw refusal(name, why, `if you have that certificate: ${command('cert revoke FILE')}`);
  }

  const isNamed = ({ subject }: { readonly subject: string }): boolean => names.includes(subject);
  if (!(await readUnconfirmedRevocations(dir, now())).some(isNamed)) return;
  const foreign = await runtimeFor(plan).driver.foreignMembers(dir);
  const results = (await probeRevocations(target, isNamed)).filter(isNamed);
  const accepted = results.filter(isAccepted);
  const unknown = results.filter(({ outcome, member }) => outcome === 'unverified' && foreign.includes(member ?? ''));
  const [first] = [...accepted, ...unknown];
  if (first === undefined) return;
  const verb = accepted.length > 0 ? 'is still accepted' : 'could not be tried';
  const where = membersOf(accepted.length > 0 ? accepted : unknown).join(', ');
  const when = first.claim === 'certificate-ignored' ? ' once etcd has --client-cert-auth' : '';
  const why = `a revoked certificate with that name ${verb} at ${where}, and would sign in as the new user${when}`;
  throw refusal(first.subject, why, renderHint(await enforcementSteps(target, first.member ?? '')));
}
