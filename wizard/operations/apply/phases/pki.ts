import type { Workspace } from '../../../members/workspace.ts';
import { listAuthorityChanges } from '../../edits/authority.ts';
import type { Change } from '../../edits/change.ts';
import { listKeyTypeChanges } from '../../edits/key-types.ts';
import { listTrustChanges } from '../../edits/trust.ts';
import { nothing, type Phase } from './phase.ts';

/** These changes are part of the observation, because a refused one has to stop the comparison of DIR's files. */
export const listPkiChanges = async (workspace: Workspace): Promise<readonly Change[]> => [
  ...(await listAuthorityChanges(workspace)),
  ...(await listKeyTypeChanges(workspace)),
  ...(await listTrustChanges(workspace)),
];

/**
 * Lists the edits that need a new CA or new keys, which an apply leaves to the user. It also lists the CAs that members
 * stop trusting once the phases `files` and `members` have run.
 */
export const pki: Phase = {
  list: async (_workspace, { pkiChanges }) => ({ changes: pkiChanges }),
  check: nothing,
  run: nothing,
  records: [],
};
