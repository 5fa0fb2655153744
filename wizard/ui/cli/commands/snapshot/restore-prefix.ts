// Implements `quorate snapshot restore FILE --prefix P`, which restores missing keys into the running store.

import { basename, resolve } from 'node:path';
import { withRootClient } from '../../../../members/client/client.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import type { KeyRestorePlan, KeyRestoreRequest } from '../../../../operations/recovery/missing-keys.ts';
import { planKeyRestore, restoreKeys } from '../../../../operations/recovery/missing-keys.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { beginWork } from '../../../../util/errors/work.ts';
import { pluralize, quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { requireConfirmation } from '../confirm.ts';
import { readPlan } from '../plan-file.ts';
import { acceptOrigin } from '../recover/origin.ts';

const wholeStoreOptions = [
  'bumpRevision',
  'markCompacted',
  'keepRevision',
  'keepUsers',
  'etcd',
  'node',
  'program',
  'dataDir',
  'engine',
  'walDir',
  'name',
  'initialCluster',
  'initialClusterToken',
  'initialAdvertisePeerUrls',
] as const;

function sayCounts(
  terminal: Terminal,
  { file, prefix }: KeyRestoreRequest,
  { revision, missing, skipped }: KeyRestorePlan,
): void {
  terminal.say(`keys with the prefix ${quoteIfNeeded(prefix)} in ${basename(file)} (revision ${revision}):`);
  terminal.say(`  ${missing.length} to restore, because the store lacks them`);
  if (skipped.existing > 0) terminal.say(`  ${skipped.existing} left alone, because they exist`);
  if (skipped.leased > 0) terminal.say(`  ${skipped.leased} skipped, because they had a lease`);
  if (skipped.internal > 0) terminal.say(`  ${skipped.internal} skipped, because they are Quorate's own records`);
}

/** @param path - Where the user keeps the snapshot, of which `given.file` is a plain local copy. */
export async function restorePrefix(
  context: Context,
  given: Options<'snapshot restore'>,
  prefix: string,
  path: string,
): Promise<CommandResult> {
  const { terminal, dirState } = context;
  if (wholeStoreOptions.some((name) => given[name] !== undefined))
    throw usageError(
      '--prefix writes to the running store',
      'omit the options for revisions, users, programs and data folders',
    );
  const plan = await readPlan(context);
  const workspace = openWorkspace(context, plan);
  const request = { file: resolve(given.file), prefix, skipHashCheck: given.skipHashCheck === true };
  return withRootClient(plan, dirState, async (client) => {
    const planned = await planKeyRestore(workspace, client, request);
    const { revision, missing, skipped } = planned;
    await acceptOrigin(context, workspace, given, { file: request.file, path });
    sayCounts(terminal, request, planned);
    if (missing.length > 0) await requireConfirmation(context, given, `Restore ${pluralize(missing.length, 'key')}?`);
    beginWork();
    const restored = missing.length > 0 ? await restoreKeys(workspace, client, request.file, missing) : 0;
    const recreated = missing.length - restored;
    const notes = recreated > 0 ? [`${recreated} left alone, because clients have created them meanwhile`] : [];
    return {
      json: () => ({
        revision,
        restoredKeys: restored,
        skipped: { ...skipped, existing: skipped.existing + recreated },
      }),
      summary: { headline: `restored ${pluralize(restored, 'key')}`, isDone: restored > 0, notes },
    };
  });
}
