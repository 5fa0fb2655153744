import { membersOf, type Verification } from '../../access/probes/verification.ts';
import { findStoppedMembers } from '../../access/restarts/observe.ts';
import { observeLearners } from '../../members/client/learners.ts';
import { isNew, readStage } from '../../members/runtime/stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import { leaveStep } from '../../util/errors/work.ts';
import { formatNames } from '../../util/format.ts';

const isUnverified = ({ outcome }: Verification): boolean => outcome === 'unverified';

/**
 * A learner can't be asked about users, but it has their changes once it has applied the log. A revocation list is a
 * file on its host, so that result stays unverified.
 */
async function withoutCurrentLearners(
  workspace: Workspace,
  verifications: readonly Verification[],
): Promise<readonly Verification[]> {
  const isOfLog = (each: Verification): boolean => isUnverified(each) && each.claim !== 'certificate-rejected';
  const untested = membersOf(verifications.filter(isOfLog));
  const others = workspace.plan.members.filter(({ name }) => !untested.includes(name));
  if (untested.length === 0 || others.length === 0) return verifications;
  const current = (await observeLearners(workspace, others)).flatMap(({ name, isCurrent }) => (isCurrent ? name : []));
  return verifications.filter((each) => !(isOfLog(each) && current.includes(each.member ?? '')));
}

/**
 * Leaves a step for each member at which the end of access could not be tested, because it may still serve other
 * clients. A member that is known to be stopped serves none.
 * @returns The verifications.
 */
export async function requireVerifiedEnd(
  workspace: Workspace,
  results: readonly Verification[],
): Promise<readonly Verification[]> {
  const verifications = await withoutCurrentLearners(workspace, results);
  const untested = membersOf(verifications.filter(isUnverified));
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
