// Keeps every kind of restore from using another cluster's snapshot by mistake.

import type { SnapshotOrigin } from '../../../../access/desired/restored.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { findOrigin, mayHaveKeys } from '../../../../operations/recovery/snapshot-origin.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { confirmChange } from '../../prompts/ask.ts';

type Given = Pick<Options<'snapshot restore'>, 'yes' | 'otherCluster' | 'keepUsers' | 'prefix'>;

function describeUsers({ prefix, keepUsers }: Given): string {
  if (prefix !== undefined) return '';
  return keepUsers === true
    ? '; its users will have access here'
    : '; its users get no access here, unless you add --keep-users';
}

/**
 * Finds out whose snapshot it is. Another cluster's needs `--other-cluster` or a confirmation of its own, unless this
 * cluster has no keys to lose. `--yes` is not enough, because it was typed before the origin was known.
 * @param file - The plain snapshot.
 * @param path - Where the user keeps it.
 * @throws {@link WizardError} `files-refused`, or `cancelled` if the user declines.
 */
export async function acceptOrigin(
  { terminal }: Context,
  workspace: Workspace,
  given: Given,
  { file, path }: { readonly file: string; readonly path: string },
): Promise<SnapshotOrigin> {
  const { origin, warning } = await findOrigin(workspace, file, path);
  if (warning === undefined) return origin;
  // Keys that are added with --prefix can't be taken back by a command, so the exception is not for them.
  const isAccepted = given.otherCluster === true || (given.prefix === undefined && !(await mayHaveKeys(workspace)));
  if (!isAccepted && (given.yes === true || !terminal.interactive))
    throw new WizardError('files-refused', warning, {
      hint: [
        { text: "for this cluster's backups", command: ['snapshot', 'list'] },
        { text: 'to use it anyway, add --other-cluster' },
      ],
    });
  terminal.warn(warning + describeUsers(given));
  if (isAccepted || (await confirmChange(`Use another cluster's snapshot in ${workspace.plan.cluster.name}?`)))
    return origin;
  throw new WizardError('cancelled', 'cancelled: the snapshot was not used');
}
