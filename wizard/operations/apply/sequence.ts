// The one sequence in which the plan is applied. `apply` takes all phases; `deploy`, `bootstrap`, `access apply` and
// `init` take those of their job. Each phase observes what is left to do, so a second run continues an interrupted one,
// and adds its sections of the plan to the record once they are in effect.

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { ApplyStep } from '../../artifacts/apply.ts';
import { checkArtifacts } from '../../artifacts/apply.ts';
import { type DamagedKit, describeDamagedKit } from '../../artifacts/damaged-kits.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { writeWithheldKits } from '../../artifacts/release-kits.ts';
import { readRecord } from '../../dir/applied-plan.ts';
import { unlockCa } from '../../dir/authority.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { kitFolder } from '../../dir/layout.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import { recordApplied } from '../../dir/record-write.ts';
import { moveToRetired } from '../../dir/set-aside.ts';
import { checkNewCluster } from '../../members/runtime/new-cluster.ts';
import { pendingUploads } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { reopenWorkspace } from '../../members/workspace.ts';
import type { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { leaveStep } from '../../util/errors/work.ts';
import { formatNames } from '../../util/format.ts';
import { reconcileUsersAndReport } from '../credentials/reconcile-report.ts';
import type { FileOptions } from '../dir-files.ts';
import { updateDirFiles } from '../dir-files.ts';
import { manualMembers } from './members/manual.ts';
import type { MemberOptions, MemberUpdater } from './members/updater.ts';
import type { AccessOptions, AccessResult } from './phases/access.ts';
import { applyAccessPhase } from './phases/access.ts';
import { applyPortalPhase } from './phases/portal.ts';
import { applySurroundingsPhase } from './phases/surroundings.ts';
import { withdrawFirst } from './phases/withdrawals.ts';
import { checkFirstKits, checkReturningUsers } from './returning-users.ts';

/** `kits` is the part of `files` that users and roles need. */
export type ApplyPart = 'withdrawals' | 'files' | 'kits' | 'members' | 'access' | 'portal' | 'surroundings';

export interface ApplyRequest extends Pick<FileOptions, 'passwords' | 'dropsRoots'> {
  readonly parts: readonly ApplyPart[];
  /** The users who were deleted from the plan, and whose removal was confirmed. */
  readonly revoke: readonly string[];
  /** Set for a new or stopped cluster, which gets the plan from its files when it starts. */
  readonly endsWithFiles?: boolean;
  /** Called once the files have passed their checks, and before the first is written. */
  readonly beforeWriting?: (() => Promise<void>) | undefined;
  /** Set if the caller reports damaged kits itself. Otherwise each is a step that is left. */
  readonly listsDamagedKits?: boolean;
  readonly members?: MemberOptions & { readonly phase: MemberUpdater };
  readonly access?: AccessOptions;
}

/** What the phases so far have done. */
export interface ApplyProgress {
  /** The current workspace. A phase that may have changed the plan returns a reopened one. */
  readonly workspace: Workspace;
  readonly steps: readonly ApplyStep[];
  /** Whether the first phase had work. It has then called `beforeWriting`, and may have changed the record. */
  readonly hasWithdrawn?: boolean;
  /** Whether all members have the plan. */
  readonly hasMembers: boolean;
  /** Why some members could not be updated. The caller throws this error after reporting its other results. */
  readonly incomplete?: WizardError | undefined;
  /** Undefined unless the store has the plan's users and roles. */
  readonly access?: AccessResult | undefined;
}

type Phase = (progress: ApplyProgress, request: ApplyRequest) => Promise<Partial<ApplyProgress> | undefined>;

const memberSections = [['cluster'], ['members'], ['pki'], ['upkeep']];

const haveHostsSettings = async (workspace: Workspace): Promise<boolean> =>
  (await pendingUploads(workspace)).every(({ scope }) => scope !== 'settings');

const onDamagedKit =
  ({ report }: Workspace, { listsDamagedKits }: ApplyRequest) =>
  (kit: DamagedKit): void => {
    if (!listsDamagedKits) leaveStep(report, describeDamagedKit(kit));
  };

function allFiles(workspace: Workspace, request: ApplyRequest): FileOptions {
  const { revoke, passwords, members } = request;
  return {
    ...(workspace.edited && { revoke }),
    ...(passwords && { passwords }),
    beforeMoves: members?.phase.beforeMoves,
    onDamagedKit: onDamagedKit(workspace, request),
  };
}

const kitFiles = (workspace: Workspace, request: ApplyRequest): FileOptions => ({
  revoke: request.revoke,
  scope: { users: workspace.plan.access.users.map(({ name }) => name) },
  onDamagedKit: onDamagedKit(workspace, request),
});

/** The checks of the files come first, because a refusal, as for a wrong passphrase, has to change nothing. */
const withdraw: Phase = async ({ workspace }, request) => ({
  hasWithdrawn: await withdrawFirst(workspace, async () => {
    const { parts, revoke, beforeWriting } = request;
    if (parts.includes('kits')) await checkReturningUsers(workspace);
    await checkArtifacts(workspace, (parts.includes('kits') ? kitFiles : allFiles)(workspace, request));
    if (revoke.length > 0 && !(await needsCaImport(workspace.plan, workspace.dirState))) await unlockCa(workspace);
    await beforeWriting?.();
  }),
});

const writeFiles: Phase = async ({ workspace, hasWithdrawn }, request) => {
  const { members, beforeWriting, dropsRoots } = request;
  const { dirState, runtime } = workspace;
  const files = allFiles(workspace, request);
  if (beforeWriting !== undefined && !hasWithdrawn) await checkArtifacts(workspace, files).then(beforeWriting);
  const steps = await updateDirFiles(workspace, { ...files, dropsRoots });
  // The command ends by storing a copy of DIR for these administrators, even if it fails.
  await recordApplied(workspace, [['admins']]);
  // For members that the user installs, writing the files is all that Quorate can do.
  const hasMembers = members === undefined && (await runtime.driver.manager(dirState)) === 'user';
  if (hasMembers) await recordApplied(workspace, memberSections);
  return { steps, hasMembers, workspace: await reopenWorkspace(workspace) };
};

const writeKits: Phase = async ({ workspace, hasWithdrawn }, request) => {
  const { revoke } = request;
  const { plan, dir, dirState } = workspace;
  const applied = await readAppliedPlan(dirState);
  if (revoke.length === 0 && !hasWithdrawn && isDeepStrictEqual(applied?.access, plan.access)) return undefined;
  await checkReturningUsers(workspace);
  const steps = await updateDirFiles(workspace, kitFiles(workspace, request));
  for (const name of revoke) await moveToRetired(dir, kitFolder(name), workspace.now());
  return { steps };
};

const updateMembers: Phase = async ({ workspace: before }, { members }) => {
  assert(members, 'the part `members` needs its options');
  const { phase, ...options } = members;
  const incomplete = await phase.apply(before, options);
  const workspace = await reopenWorkspace(before);
  const hasMembers = incomplete === undefined && (phase === manualMembers || (await haveHostsSettings(workspace)));
  if (hasMembers) await recordApplied(workspace, memberSections);
  return { workspace, hasMembers, incomplete };
};

const updateAccess: Phase = async ({ workspace: before, steps }, request) => {
  const access = await applyAccessPhase(before, request.access ?? {});
  const workspace = await reopenWorkspace(before);
  const kits = access?.check === undefined ? [] : await writeWithheldKits(workspace, true);
  return { access, workspace, steps: [...steps, ...kits] };
};

const updatePortal: Phase = async ({ workspace, incomplete }) => {
  if (incomplete !== undefined) return undefined;
  await applyPortalPhase(workspace);
  await recordApplied(workspace, [['portal']]);
  const { unknownBlocked } = await reconcileUsersAndReport(workspace);
  if (unknownBlocked.length > 0)
    workspace.report.warn(
      `portal.signIn.blocked: nobody has signed in as ${formatNames(unknownBlocked)}; compare with ${command('user list')}`,
    );
  return undefined;
};

const updateSurroundings: Phase = async ({ workspace, incomplete }) => {
  if (incomplete !== undefined) return undefined;
  await applySurroundingsPhase(workspace);
  await recordApplied(workspace, [['controlPlane']]);
  return undefined;
};

const phases: readonly (readonly [ApplyPart, Phase])[] = [
  ['withdrawals', withdraw],
  ['files', writeFiles],
  ['kits', writeKits],
  ['members', updateMembers],
  ['access', updateAccess],
  ['portal', updatePortal],
  ['surroundings', updateSurroundings],
];

/** A command that skips the last phases leaves their sections pending. Only a new record has to begin with all. */
const mayRecordAll = async (dirState: DirState, { parts }: ApplyRequest): Promise<boolean> =>
  parts.includes('surroundings') || (await readRecord(dirState)).state !== 'present';

/**
 * Runs the requested phases in order. It continues if some members could not be updated, because revocations have to
 * take effect even then. The caller must hold DIR's lock, and have checked the plan.
 * @throws The error of a phase. If some members could not be updated, their error replaces it, as the probable cause.
 */
export async function runPhases(workspace: Workspace, request: ApplyRequest): Promise<ApplyProgress> {
  if (request.access?.level === 'update') await checkFirstKits(workspace);
  if (request.parts.includes('files')) await checkNewCluster(workspace);
  let progress: ApplyProgress = { workspace, steps: [], hasMembers: false };
  try {
    for (const [part, run] of phases)
      if (request.parts.includes(part)) progress = { ...progress, ...(await run(progress, request)) };
  } catch (error) {
    throw progress.incomplete ?? error;
  }
  const isComplete = request.endsWithFiles
    ? await haveHostsSettings(progress.workspace)
    : progress.hasMembers && progress.access !== undefined && (await mayRecordAll(workspace.dirState, request));
  if (isComplete) await recordApplied(progress.workspace);
  return progress;
}
