import { type ApplyStep, computePendingSteps } from '../../../artifacts/apply.ts';
import { warnsOfDamagedKits } from '../../../artifacts/damaged-kits.ts';
import type { PlannedRollout } from '../../../members/rollout/rollout.ts';
import type { Workspace } from '../../../members/workspace.ts';
import type { Member } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { DeployOptions } from '../../deploy/deploy.ts';
import { deployWithTakeover } from '../../takeover/takeover.ts';
import { stepsOfMember } from './updater.ts';

export interface RolloutPreview {
  readonly rollout: PlannedRollout;
  /** The members that join after the rollout. */
  readonly added: readonly Member[];
  /** The members that will also get files that DIR does not have yet, such as new certificates. */
  readonly outdated: readonly Member[];
  /** The users whose certificates are about to be revoked. */
  readonly revoke: readonly string[];
}

export interface CheckOptions extends DeployOptions {
  /** Throws the errors that `review` would throw, but never prompts the user. */
  readonly checkPreview?: (preview: RolloutPreview) => void;
  /** Set if the user is to be asked. It is called before DIR's files are written. Throw to abort. */
  readonly confirmPreview?: ((preview: RolloutPreview) => Promise<void>) | undefined;
}

/** Lists the member's pending files that a dry run misses. A dry run renders only settings, units and manifests. */
export function unrenderedFiles({ dir, runtime }: Workspace, steps: readonly ApplyStep[], member: Member): string[] {
  const rendered = runtime.layout.files(member, dir).map(({ path }) => path);
  return stepsOfMember(steps, member.name)
    .map(({ artifact }) => artifact.path)
    .filter((path) => !rendered.includes(path));
}

/** Returns the members that will get files that a dry run misses. A revocation gives all of them a new CRL. */
export const findOutdatedMembers = (
  workspace: Workspace,
  members: readonly Member[],
  steps: readonly ApplyStep[],
  revoke: readonly string[],
): readonly Member[] =>
  members.filter((member) => revoke.length > 0 || unrenderedFiles(workspace, steps, member).length > 0);

/**
 * Runs the rollout as a dry run before DIR's files are written, so that a refusal leaves DIR unchanged. It is skipped
 * if there is nothing to write or to ask, because the rollout's own checks are then early enough.
 * @returns The preview, unless it was skipped, or no host responds.
 */
export async function checkHostsFirst(
  workspace: Workspace,
  { checkPreview, confirmPreview, ...options }: CheckOptions,
  revoke: readonly string[] = [],
): Promise<RolloutPreview | undefined> {
  const { plan, dirState, now, runtime } = workspace;
  const steps = await computePendingSteps(plan, dirState, now(), warnsOfDamagedKits(workspace));
  if (steps.length + revoke.length === 0 && options.replaceCa !== true && confirmPreview === undefined)
    return undefined;
  let preview: RolloutPreview | undefined;
  const outdated = findOutdatedMembers(workspace, options.members, steps, revoke);
  try {
    await deployWithTakeover(workspace, {
      ...options,
      dryRun: true,
      async review(rollout, added) {
        preview = { rollout, added, outdated, revoke };
        checkPreview?.(preview);
      },
    });
  } catch (error) {
    // Removed users have to be revoked even while SSH fails.
    const isUnreachable = error instanceof WizardError && error.code === 'host-failed';
    if (!isUnreachable || (await runtime.driver.manager(dirState)) !== 'ssh') throw error;
  }
  return preview;
}
