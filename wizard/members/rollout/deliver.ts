// What commands other than `deploy` and `up` do to members: a rollout that is limited to their own scope.

import type { Member } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import type { ReleaseOptions } from '../packaging/release.ts';
import type { ChangeScope } from '../runtime/driver.ts';
import { pendingUploads } from '../runtime/runtime.ts';
import type { Workspace } from '../workspace.ts';
import {
  blockedSteps,
  incompleteRolloutError,
  type PlannedRollout,
  retryHint,
  rollOut,
  startsMember,
} from './rollout.ts';

/** A delivery that lacks nothing but the hosts that could not be used. */
export class UnreachedHostsError extends WizardError {
  /** Whether any host has the changes. */
  readonly isPartial: boolean;

  constructor({ code, message, hint }: WizardError, isPartial: boolean) {
    super(code, message, { hint });
    this.isPartial = isPartial;
  }
}

/**
 * Delivers the changes in these scopes to the members that Quorate manages. Unreachable hosts do not block the others.
 * @returns undefined if Quorate does not manage the members
 * @throws {@link WizardError} naming the hosts that still lack certificates, and like `rollOut`
 */
export async function deliverChanges(
  workspace: Workspace,
  allowed: readonly ChangeScope[],
  release: ReleaseOptions = {},
): Promise<PlannedRollout | undefined> {
  const { plan, dirState, runtime } = workspace;
  if ((await runtime.driver.manager(dirState)) === 'user') return undefined;
  const scopes = new Set(allowed);
  const rollout = await rollOut(workspace, { members: plan.members, scopes, release });
  const lacking = (await pendingUploads(workspace))
    .filter(({ scope }) => scope === 'certificates')
    .map(({ member }) => member);
  const failed = rollout.facts.filter(({ member, failure }) => failure !== undefined && lacking.includes(member.name));
  const blocked = blockedSteps(rollout, scopes);
  const hint = blocked.some(({ reason }) => reason === 'scope')
    ? `${runtime.texts.start}, then run the same command again`
    : `${retryHint(failed)}; ${command('upkeep')} and ${command('deploy --certificates')} also deliver certificates`;
  const error = incompleteRolloutError(failed, blocked, hint);
  if (error === undefined) return rollout;
  if (error.code !== 'host-failed' || blocked.some(({ reason }) => reason !== 'host')) throw error;
  throw new UnreachedHostsError(
    error,
    rollout.facts.some(({ failure }) => failure === undefined),
  );
}

/**
 * Restarts these members one at a time, which closes their connections.
 * @returns The names of those that could be restarted.
 */
export async function restartSomeMembers(workspace: Workspace, members: readonly Member[]): Promise<readonly string[]> {
  const scopes = new Set<ChangeScope>(['certificates']);
  const { phases } = await rollOut(workspace, { members, scopes, restart: 'certificates' });
  return [...new Set(phases.flat().flatMap((step) => (startsMember(step) ? step.member : [])))];
}

/** @returns false if some could not be restarted */
export const restartMembers = async (workspace: Workspace): Promise<boolean> =>
  (await restartSomeMembers(workspace, workspace.plan.members)).length === workspace.plan.members.length;
