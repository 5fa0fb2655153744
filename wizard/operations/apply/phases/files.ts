// The phase that makes DIR's files match the plan.

import { basename, dirname } from 'node:path';
import { type ApplyStep, checkArtifacts, stepSummary } from '../../../artifacts/apply.ts';
import { type DamagedKit, describeDamagedKit } from '../../../artifacts/damaged-kits.ts';
import { artifactTitle } from '../../../artifacts/kinds.ts';
import { kitsFolder, memberFiles } from '../../../dir/layout.ts';
import { checkNewCluster } from '../../../members/runtime/new-cluster.ts';
import { reopenWorkspace, type Workspace } from '../../../members/workspace.ts';
import { leaveStep } from '../../../util/errors/work.ts';
import { type FileOptions, updateDirFiles } from '../../dir-files.ts';
import { automaticChange, type Change, manualChange } from '../../edits/change.ts';
import { isTrustWithdrawal } from '../../edits/trust.ts';
import { memberSections } from '../members/updater.ts';
import type { Phase, Progress } from './phase.ts';

/**
 * Summarizes the pending files in one change. Reissued server certificates are also listed by name, because members
 * serve them without a restart. So are renewed kits, because their copies have to be replaced.
 */
function describeFiles({ dir }: Workspace, steps: readonly ApplyStep[]): Change[] {
  if (steps.length === 0) return [];
  const reissued = steps.filter(
    ({ action, artifact }) => action === 'replace' && basename(artifact.path) === memberFiles.serverCertificate,
  );
  const renewedKits = steps.filter(
    ({ action, artifact }) => action === 'renew' && artifact.path.startsWith(kitsFolder),
  );
  const users = renewedKits.map(({ artifact }) => basename(dirname(artifact.path)));
  return [
    automaticChange('files', 'change', `files in ${basename(dir)}`, stepSummary(steps)),
    ...reissued.map(({ artifact, because }) =>
      automaticChange('files', 'change', artifactTitle(artifact), `is reissued: ${because}`),
    ),
    ...users.map((user) =>
      automaticChange('files', 'change', `client kit of ${user}`, 'is renewed; replace its copies'),
    ),
  ];
}

const damagedKitChange = ({ user, what, hint }: DamagedKit): Change =>
  manualChange('files', `client kit of ${user}`, `is damaged: ${what}`, hint);

/** A command that has not listed a damaged kit among its changes leaves it as a step for the user. */
export const onDamagedKit =
  ({ workspace, request }: Progress) =>
  (kit: DamagedKit): void => {
    if (request.listed === undefined) leaveStep(workspace.report, describeDamagedKit(kit));
  };

function fileOptions(progress: Progress): FileOptions {
  const { revoke, passwords, members } = progress.request;
  return {
    ...(progress.workspace.edited && { revoke }),
    ...(passwords && { passwords }),
    beforeMoves: members?.updater.beforeMoves,
    onDamagedKit: onDamagedKit(progress),
  };
}

/** Writing the files begins with these checks, so they are needed only if an earlier phase changes something. */
export const checkFiles = (progress: Progress): Promise<void> =>
  checkArtifacts(progress.workspace, fileOptions(progress));

export const files: Phase = {
  list: async (workspace, { steps, damagedKits }) => ({
    changes: [...describeFiles(workspace, steps), ...damagedKits.map(damagedKitChange)],
  }),
  async check(progress) {
    await checkNewCluster(progress.workspace);
    if (progress.request.listed?.savedText !== undefined) await checkFiles(progress);
  },
  async run(progress, record) {
    const { workspace, request } = progress;
    const { dirState, runtime } = workspace;
    // Members stop trusting a root CA only if that was listed.
    const dropsRoots = request.listed?.changes.some(isTrustWithdrawal);
    const steps = await updateDirFiles(workspace, { ...fileOptions(progress), dropsRoots });
    await record();
    // For members that the user installs, writing the files is all that Quorate can do.
    if (request.members === undefined && (await runtime.driver.manager(dirState)) === 'user')
      await record(memberSections);
    return { steps, workspace: await reopenWorkspace(workspace) };
  },
  // The command ends by storing a copy of DIR for these administrators, even if it fails.
  records: [['admins']],
};
