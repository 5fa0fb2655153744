// The phase that writes only the files that users and roles need, for the commands that apply nothing else.

import { isDeepStrictEqual } from 'node:util';
import { refuseReadmission } from '../../../access/probes/readmission.ts';
import { readRoster } from '../../../access/records/roster.ts';
import { checkArtifacts } from '../../../artifacts/apply.ts';
import { kitFolder } from '../../../dir/layout.ts';
import { readAppliedPlan } from '../../../dir/plan-store.ts';
import { moveToRetired } from '../../../dir/set-aside.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { usersOf } from '../../../plan/plan.ts';
import { type FileOptions, updateDirFiles } from '../../dir-files.ts';
import { onDamagedKit } from './files.ts';
import { noChanges, nothing, type Phase, type Progress } from './phase.ts';

/**
 * Refuses to add removed users back while their old certificates may still work. The access phase would refuse them
 * too, but only after their kits were issued.
 */
export async function checkReturningUsers(workspace: Workspace): Promise<void> {
  const { plan, dirState, now } = workspace;
  const { users, removed } = await readRoster(plan, dirState, now());
  const current = new Set(users.map(({ name }) => name));
  const planned = new Set(usersOf(plan).map(({ name }) => name));
  const returning = removed.map(({ name }) => name).filter((name) => planned.has(name) && !current.has(name));
  await refuseReadmission(workspace, returning);
}

const kitOptions = (progress: Progress): FileOptions => ({
  revoke: progress.request.revoke,
  scope: { users: progress.workspace.plan.access.users.map(({ name }) => name) },
  onDamagedKit: onDamagedKit(progress),
});

/** Writing the kits begins with these checks, so they are needed only if an earlier phase changes something. */
export async function checkKits(progress: Progress): Promise<void> {
  await checkReturningUsers(progress.workspace);
  await checkArtifacts(progress.workspace, kitOptions(progress));
}

export const kits: Phase = {
  list: noChanges,
  check: nothing,
  async run(progress) {
    const { workspace, request, withdrawal } = progress;
    const { plan, dir, dirState } = workspace;
    const applied = await readAppliedPlan(dirState);
    // After a withdrawal, the record may equal the plan although the kits are outdated.
    if (request.revoke.length === 0 && !withdrawal && isDeepStrictEqual(applied?.access, plan.access)) return undefined;
    await checkReturningUsers(workspace);
    const steps = await updateDirFiles(workspace, kitOptions(progress));
    for (const name of request.revoke) await moveToRetired(dir, kitFolder(name), workspace.now());
    return { steps };
  },
  records: [],
};
