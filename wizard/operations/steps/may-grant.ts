// Which commands need the newest copy of DIR. From an outdated one, they could give back access that was revoked.

import { readLiveAccess } from '../../access/drift.ts';
import { formatPermissions } from '../../access/format-keys.ts';
import { toPasswordChanges } from '../../access/passwords.ts';
import { previewAccess } from '../../access/preview.ts';
import { withPendingEdits } from '../../dir/plan-store.ts';
import { reopenWorkspace, type Workspace } from '../../members/workspace.ts';
import { endsBefore } from '../../plan/until.ts';
import type { Call } from './context.ts';

/** Whether the edited plan has access that the store lacks. True if that can't be read. */
async function exceedsStore(applied: Workspace): Promise<boolean> {
  const workspace = await reopenWorkspace(await withPendingEdits(applied));
  const access = await readLiveAccess(workspace, workspace.plan.access.users);
  if ('unknown' in access) return true;
  const { roles, users } = previewAccess(access.facts, { passwords: toPasswordChanges(access.passwords) });
  return (
    roles.some(({ gained }) => formatPermissions(gained).length > 0) ||
    users.some(
      ({ gained, redated, password }) =>
        gained.length > 0 ||
        password === 'set' ||
        redated.some(({ until, previousUntil }) => endsBefore(previousUntil, until)),
    )
  );
}

/** Whether a command may give anyone more access, while no host responds. */
export async function mayGrantAccess(
  workspace: Workspace,
  { applies, changesDir, dryRun, isUrgent, grantsNothing }: Call,
): Promise<boolean> {
  if (isUrgent || dryRun || grantsNothing) return false;
  // Without a host, `apply` stops before it writes users and roles. It still revokes the users whom the plan lacks.
  if (applies === 'plan') return false;
  return applies === 'part' && changesDir ? exceedsStore(workspace) : true;
}
