import { membersOf, type Verification } from '../../access/probes/verification.ts';
import { findStoppedMembers } from '../../access/restarts/observe.ts';
import { isNew, readStage } from '../../members/runtime/stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import { leaveStep } from '../../util/errors/work.ts';
import { formatNames } from '../../util/format.ts';

/**
 * Leaves a step for each member at which the end of access could not be tested, because it may still serve other
 * clients. A member that is known to be stopped serves none.
 * @returns The verifications.
 */
export async function requireVerifiedEnd(
  workspace: Workspace,
  verifications: readonly Verification[],
): Promise<readonly Verification[]> {
  const untested = membersOf(verifications.filter(({ outcome }) => outcome === 'unverified'));
  if (untested.length === 0 || isNew(await readStage(workspace))) return verifications;
  const stopped = await findStoppedMembers(workspace);
  const names = untested.filter((name) => !stopped.includes(name));
  if (names.length > 0)
    leaveStep(
      workspace.report,
      `the access may not have ended at ${formatNames(names)}; to verify that, run the same command again`,
    );
  return verifications;
}
