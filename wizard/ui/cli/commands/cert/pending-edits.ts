// The edits of the plan that only new keys or a new CA put into effect.

import { withUsableEdits } from '../../../../dir/plan-store.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { reopenWorkspace } from '../../../../members/workspace.ts';
import { formatFields, listEditedFields } from '../../../../plan/differences.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { formatNames } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';

const caFields = [
  'keyType',
  'authority',
  'caDays',
  'intermediateDays',
  'organization',
  'key',
  'nameConstraints',
  'peerDomain',
];

/** Returns the context of a command that creates a CA. That is how edits of the CA are applied, and no others. */
export const withCaEdits = (context: Context): Promise<Context> =>
  withUsableEdits(
    context,
    caFields.map((field) => ['pki', field]),
  );

/** Refuses to generate keys while an edit of their type is pending, because they would silently get the old type. */
export async function refusePendingKeyTypes(workspace: Workspace): Promise<void> {
  const { plan } = await reopenWorkspace(await withUsableEdits({ ...workspace, edited: undefined }));
  const fields = listEditedFields(workspace.plan, plan).filter((path) => path.endsWith('.keyType'));
  if (fields.length === 0) return;
  throw new WizardError('plan-differs', `new keys would not get the type of a pending edit: ${formatFields(fields)}`, {
    hint: [{ text: 'undo that edit, or first run', command: ['apply'] }],
  });
}

/** Refuses a new CA while an administrator's removal is pending, because the next copy of DIR would give them its key. */
export async function refusePendingAdminRemovals(workspace: Workspace): Promise<void> {
  const { plan } = await reopenWorkspace(await withUsableEdits({ ...workspace, edited: undefined }));
  const leavers = (workspace.plan.admins ?? []).filter(({ key }) => !plan.admins?.some((each) => each.key === key));
  if (leavers.length === 0) return;
  const names = formatNames(leavers.map(({ name }) => name));
  throw new WizardError('plan-differs', `${names} would get the new CA's key: their removal from admins is pending`, {
    hint: [{ text: 'first run', command: ['apply'] }],
  });
}
