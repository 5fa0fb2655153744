// The phase that takes away what the edits withdraw, before a file or a host can fail.

import { ClusterError } from '#cluster';
import { bootstrapUsersAndRoles } from '../../../access/bootstrap.ts';
import { needsCaImport } from '../../../artifacts/missing-ca.ts';
import { readRecord } from '../../../dir/applied-plan.ts';
import { unlockCa } from '../../../dir/authority.ts';
import { parseOwnPlan, readAppliedPlan } from '../../../dir/plan-store.ts';
import { withRootClient } from '../../../members/client/client.ts';
import { openWorkspace, type Workspace } from '../../../members/workspace.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { observeLiveMembers, withReachableMembers } from '../../member-state/live.ts';
import { findKeptGrants, findLosers, findNarrowedRoles, withWithdrawals } from '../lost-access.ts';
import { checkFiles } from './files.ts';
import { checkKits } from './kits.ts';
import { noChanges, type Phase, type Recorder } from './phase.ts';

/** Applies and records the access of an intermediate plan, if a member serves and auth is enabled. */
async function applyText(edited: Workspace, text: string, record: Recorder): Promise<void> {
  const session = { ...edited, edited: { text } };
  const workspace = openWorkspace(session, (await parseOwnPlan(session, text)).plan);
  const { dirState, signal, report } = workspace;
  const { plan } = withReachableMembers(workspace, await observeLiveMembers(workspace));
  if (plan.members.length === 0) return;
  await withRootClient(plan, dirState, async (client) => {
    if (!(await client.auth.status({ signal })).enabled) return;
    report.progress('withdrawing access');
    await bootstrapUsersAndRoles(client, workspace, { enablesAuth: 'never', announce: (line) => report.detail(line) });
    await record(session.edited);
  });
}

/**
 * Withdraws the roles, permissions and passwords that the pending edits take away, and records that. It needs no kit
 * and no host. The phase `access` lists these changes and makes them too, so a failure is left to it: it may succeed
 * once the files and members are updated.
 */
export const withdrawals: Phase = {
  list: noChanges,

  /** A withdrawal is not undone, so whatever would refuse the files, such as a wrong passphrase, has to do so now. */
  async check(progress) {
    const { workspace, request } = progress;
    const { plan, dirState, edited } = workspace;
    const [{ text }, applied, now] = [await readRecord(dirState), await readAppliedPlan(dirState), workspace.now()];
    if (edited === undefined || text === undefined || applied === undefined) return undefined;
    if (findLosers(applied, plan, now).length + findNarrowedRoles(applied, plan).length === 0) return undefined;
    if (request.job === 'access apply') await checkKits(progress);
    // For `--set`, the phase `files` has made these checks.
    else if (request.listed?.savedText === undefined) await checkFiles(progress);
    if (request.revoke.length > 0 && !(await needsCaImport(plan, dirState))) await unlockCa(workspace);
    return { withdrawal: () => withWithdrawals(text, edited.text, findKeptGrants(applied, plan, now)) };
  },

  async run({ workspace, withdrawal }, record) {
    if (withdrawal === undefined) return;
    try {
      await applyText(workspace, withdrawal(), record);
    } catch (error) {
      if (workspace.signal.aborted || !(error instanceof WizardError || error instanceof ClusterError)) throw error;
      workspace.report.detail(`access is withdrawn later: ${error.message}`);
    }
  },

  records: [],
};
