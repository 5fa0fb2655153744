// Finds the CAs that members stop trusting when the plan is applied.

import { type Certificate, isRoot } from '#pki';
import { hasKeyOf, listedCas, memberTrustOf, readInheritedRoots, readWrittenCas } from '../../dir/trusted-cas.ts';
import type { Workspace } from '../../members/workspace.ts';
import { escapeInvisible, formatNames } from '../../util/format.ts';
import { automaticChange, type Change } from './change.ts';

const subject = 'CAs that members trust';

export const isTrustWithdrawal = (change: Change): boolean => change.subject === subject;

const namesOf = (cas: readonly Certificate[]): string =>
  escapeInvisible(formatNames([...new Set(cas.map(({ commonName }) => commonName))]));

function describeWithdrawal({ engine }: Workspace, cas: readonly Certificate[]): Change[] {
  if (cas.length === 0) return [];
  const names = namesOf(cas);
  const effect = `${names} is removed${engine.reloadsCa ? '' : ', which needs a restart of each member'}`;
  const whose = cas.some(isRoot) ? `${names}, or of another CA below it,` : names;
  const warning = `clients with a certificate of ${whose} will be locked out, unless this cluster's CA issued it; to keep them, add the certificate of their CA to pki.trustedCas`;
  return [{ ...automaticChange('member', 'change', subject, effect), warning }];
}

/** The CAs that were deleted from `pki.trustedCas` since the members' files were written. */
async function findUnlistedCas({ plan, dir }: Workspace): Promise<readonly Certificate[]> {
  const listed = listedCas(memberTrustOf(plan));
  return (await readWrittenCas(dir)).listed.filter((ca) => !hasKeyOf(listed, ca));
}

/** Lists the withdrawal for a command that applies the plan's edits, but keeps the unlisted roots. */
export const listEditedTrust = async (workspace: Workspace): Promise<Change[]> =>
  describeWithdrawal(workspace, await findUnlistedCas(workspace));

export const listTrustChanges = async (workspace: Workspace): Promise<Change[]> =>
  describeWithdrawal(workspace, [
    ...(await readInheritedRoots(workspace.plan, workspace.dir)),
    ...(await findUnlistedCas(workspace)),
  ]);
