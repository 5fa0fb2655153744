// Checks that the data in DIR/restored still fits when `deploy --restore` installs it, which may be much later.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { openHistoryFile } from '../../access/history/file.ts';
import { restoredFolder } from '../../dir/layout.ts';
import { readRestoreRecord } from '../../dir/restore-record.ts';
import { isReplacingData } from '../../dir/staged-data.ts';
import { dataStateAt } from '../../members/engine/data-state.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';

/** The events that may end access. An expiry is not among them, because restored data has the end dates. */
const endingKinds: readonly string[] = ['revoked', 'removed', 'password-replaced', 'role-changed', 'role-removed'];

const restoreAgain = (what: string): WizardError =>
  new WizardError('files-refused', what, {
    hint: [{ text: 'restore it again', command: ['snapshot', 'restore', 'FILE'] }],
  });

/** @throws {@link WizardError} `files-refused` if the data is for the other engine, or its access is outdated. */
export async function checkStagedData({ plan, dir, dirState }: Workspace): Promise<void> {
  const folder = join(dir, restoredFolder);
  for (const member of plan.members) {
    const data = join(folder, member.name);
    if ((await dataStateAt(plan, data)) === "another engine's")
      throw restoreAgain(`${data} was restored for the other engine: the plan says engine: ${plan.cluster.engine}`);
  }
  if (!(await pathExists(folder)) || (await isReplacingData(dir))) return;
  const since = (await readRestoreRecord(dirState))?.at;
  const history = await openHistoryFile(dir).read();
  if (since === undefined || history.some(({ kind, at }) => at > since && endingKinds.includes(kind)))
    throw restoreAgain(`users or roles may have changed since ${folder} was created`);
}
