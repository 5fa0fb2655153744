// Tries whether a removed user's certificates are rejected, before their name is used again.

import { findNameRisks } from '../../dir/name-risks.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command, renderHint } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { enforcementSteps, isAccepted, probeRevocations } from './revocations.ts';
import { membersOf } from './verification.ts';

const refusal = (name: string, why: string, otherwise: string): WizardError =>
  new WizardError('answer-refused', `the name ${quoteIfNeeded(name)} can't be used again: ${why}`, {
    hint: `choose another name. Or, ${otherwise}`,
  });

/**
 * Call it before users get these names. A member that does not respond is trusted to get the revocation list only if
 * Quorate provides its files.
 * @throws {@link WizardError} `answer-refused`
 */
export async function refuseReadmission(workspace: Workspace, names: readonly string[]): Promise<void> {
  const { plan, dirState, now, runtime } = workspace;
  const risks = await findNameRisks(dirState, names, now());
  if (risks.length === 0) return;
  const adopted = risks.find(({ hasUnknownCertificate }) => hasUnknownCertificate);
  if (adopted !== undefined) {
    const why = 'the removed user may have a certificate from before the adoption, which was not revoked';
    throw refusal(
      adopted.name,
      why,
      `if you have that certificate, and no member presents it: ${command('cert revoke FILE')}`,
    );
  }

  const nameBySerial = new Map(
    risks.flatMap(({ name, unconfirmed }) => unconfirmed.map(({ serial }) => [serial, name])),
  );
  const isNamed = ({ serial = '' }: { readonly serial?: string }): boolean => nameBySerial.has(serial);
  const foreign = await runtime.driver.foreignMembers(dirState);
  const results = (await probeRevocations(workspace, isNamed)).filter(isNamed);
  const accepted = results.filter(isAccepted);
  const provided = plan.members.map(({ name }) => name).filter((name) => !foreign.includes(name));
  const unknown = results.filter(
    ({ outcome, member }) => outcome === 'unverified' && member && !provided.includes(member),
  );
  const [first] = [...accepted, ...unknown];
  if (first === undefined) return;
  const verb = accepted.length > 0 ? 'is still accepted' : 'could not be tried';
  const where = membersOf(accepted.length > 0 ? accepted : unknown).join(', ');
  const when = first.claim === 'certificate-ignored' ? ' once etcd has --client-cert-auth' : '';
  const why = `a revoked certificate with that name ${verb} at ${where}, and would sign in as the new user${when}`;
  throw refusal(
    nameBySerial.get(first.serial ?? '') ?? first.subject,
    why,
    renderHint(await enforcementSteps(workspace, first.member ?? '')),
  );
}
