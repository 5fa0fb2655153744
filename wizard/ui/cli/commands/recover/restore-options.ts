// Reads the options that `snapshot restore` and `recover` share.

import { resolve } from 'node:path';
import { type AgeIdentity, readIdentity } from '../../../../members/packaging/age.ts';
import type { RestoreChoices } from '../../../../operations/restore/restore.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { restoreOptions } from '../../command.ts';
import type { OptionValues } from '../../option-types.ts';

type Given = OptionValues<keyof typeof restoreOptions>;

/** Returns undefined for the default. `--bump-revision` and `--mark-compacted` are named as in etcdutl. */
function bumpOf({ bumpRevision, markCompacted, keepRevision }: Given): number | undefined {
  if (bumpRevision === undefined && markCompacted !== true) return keepRevision === true ? 0 : undefined;
  if (keepRevision === true)
    throw usageError('--keep-revision excludes --bump-revision and --mark-compacted', 'omit one or the other');
  if (bumpRevision === undefined || markCompacted !== true)
    throw usageError(
      '--bump-revision and --mark-compacted must be used together',
      'use both or none: otherwise watching clients could miss changes',
    );
  const bump = Number(bumpRevision);
  if (/^\d{1,15}$/.test(String(bumpRevision)) && bump > 0) return bump;
  throw usageError(`--bump-revision ${String(bumpRevision)}: must be a whole number above 0`);
}

export const parseRestoreChoices = (given: Given): RestoreChoices => ({
  skipHashCheck: given.skipHashCheck === true,
  keepsUsers: given.keepUsers === true,
  bump: bumpOf(given),
});

export const readIdentityOption = async ({ identity }: Given): Promise<AgeIdentity | undefined> =>
  identity === undefined ? undefined : readIdentity(resolve(identity));
