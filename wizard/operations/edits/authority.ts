// Finds edits of `pki` that take effect only with a new CA.

import { join } from 'node:path';
import type { AuthorityChain, Certificate } from '#pki';
import { authorityState, parseSubtree, permittedSubtreeIds, subtreeId } from '#pki';
import { authorityArtifact } from '../../artifacts/desired.ts';
import { hasOwnRoot } from '../../certificates/ca-checks.ts';
import { withDirLedger } from '../../dir/authority.ts';
import { pkiFolder } from '../../dir/layout.ts';
import { readRotationStage } from '../../dir/rotation-stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Plan } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import type { Change } from './change.ts';
import { manualChange, refusedChange } from './change.ts';

const rotationHint = ({ pki }: Plan): string =>
  `set it back, or replace the CA: ${command(pki.authority === 'offline-root' ? 'cert ca-request' : 'cert rotate-ca')}`;

const idsOf = (names: readonly string[]): string[] => names.flatMap((name) => parseSubtree(name) ?? []).map(subtreeId);

/**
 * Whether the CA's name constraints match the plan. A CA permits the plan's list, plus the names that the members had
 * when it was created. Members come and go without a new CA, so an extra name is accepted if the CA has issued a
 * certificate for it.
 */
async function hasPlannedConstraints({ plan, dir, now }: Workspace, certificate: Certificate): Promise<boolean> {
  const { nameConstraints = false } = plan.pki;
  const present = permittedSubtreeIds(certificate);
  if (nameConstraints === false) return present.length === 0;
  const listed = nameConstraints === true ? [] : idsOf(nameConstraints);
  if (present.length === 0 || listed.some((id) => !present.includes(id))) return false;
  const planned = (authorityArtifact(plan).permitted ?? []).map(subtreeId);
  const surplus = present.filter((id) => !planned.includes(id));
  if (surplus.length === 0) return true;
  const issued = await withDirLedger({ dir }, (ledger) =>
    idsOf([...ledger.select({ now: now() })].flatMap(({ names }) => names)),
  );
  return surplus.every((id) => issued.includes(id));
}

/** Compares the CA with the plan if Quorate created the CA. An imported CA has whatever properties its issuer chose. */
async function compareOwnAuthority(workspace: Workspace, chain: AuthorityChain): Promise<Change[]> {
  const { plan, dir } = workspace;
  if (!(await hasOwnRoot(dir, chain))) return [];
  const changes: Change[] = [];
  if (plan.pki.authority === 'root' && chain.issuers.length > 0)
    changes.push(manualChange('plan', 'pki.authority', 'the present CA is an intermediate CA', rotationHint(plan)));
  if (!(await hasPlannedConstraints(workspace, chain.certificate)))
    changes.push(manualChange('plan', 'pki.nameConstraints', 'differs from the present CA', rotationHint(plan)));
  return changes;
}

export async function listAuthorityChanges(workspace: Workspace): Promise<readonly Change[]> {
  const { plan, dir } = workspace;
  const ca = await authorityState(join(dir, pkiFolder));
  if (ca.state !== 'whole' || (await readRotationStage(dir)) === 'both-trusted') return [];
  if (plan.pki.authority !== 'root' && ca.issuers.length === 0)
    return [refusedChange('pki.authority', 'the present CA is a root CA', rotationHint(plan))];
  const changes = await compareOwnAuthority(workspace, ca);
  if (plan.pki.key !== undefined && plan.pki.key !== ca.keyUri)
    changes.push(manualChange('plan', 'pki.key', 'the present CA has another key', rotationHint(plan)));
  return changes;
}
