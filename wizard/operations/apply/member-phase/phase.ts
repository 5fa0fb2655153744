// The interface of an apply's member phase, which depends on how Quorate controls the members.

import type { LiveAccess } from '../../../access/drift.js';
import type { ApplyStep } from '../../../artifacts/apply.js';
import { memberTree } from '../../../dir/layout.js';
import type { WizardError } from '../../../errors/errors.js';
import type { ReleaseOptions } from '../../../packaging/release.js';
import type { Member } from '../../../plan/plan.js';
import { quorumSize } from '../../../plan/plan.js';
import type { Verification } from '../../../probes/verification.js';
import type { Workspace } from '../../../workspace.js';
import type { Change } from '../../edits/change.js';
import { automaticChange } from '../../edits/change.js';
import { describeChangedSettings } from '../../member-state/changed-settings.js';
import type { LiveMembers } from '../../member-state/live.js';
import { describeChangedUnitLines } from './unit-lines.js';

export interface ListOptions {
  /** How thorough the comparison is. `quick` does not log in to hosts or test passwords. */
  readonly depth: 'quick' | 'full';
  readonly release?: ReleaseOptions;
  /** The cluster's state, if the caller has already read it. Such a caller also checks the portal and upkeep itself. */
  readonly observed?: { readonly live: LiveMembers; readonly access: LiveAccess };
}

/** What was observed before the members' changes are listed. */
export interface MemberObservation extends ListOptions {
  readonly live: LiveMembers;
  readonly added: readonly Member[];
  /** The pending steps that would make DIR's files match the plan. */
  readonly steps: readonly ApplyStep[];
}

export interface ChangeList {
  readonly changes: readonly Change[];
  /** The errors that prevented parts of the comparison, so that `changes` may be incomplete. */
  readonly unknown: readonly WizardError[];
  /** The claims that Quorate has no way to check, such as whether a member starts at boot. */
  readonly unverified?: readonly Verification[];
}

export interface MemberPhase {
  /** Lists the changes that the members need, without making any. */
  list(workspace: Workspace, observed: MemberObservation): Promise<ChangeList>;
  /** Runs the checks that `list` has left out, before any file is written. */
  check?(workspace: Workspace, release: ReleaseOptions): Promise<void>;
  /**
   * Updates the members. It runs once DIR matches the plan.
   * @returns An error if some members could not be updated. The caller reports it after the other phases.
   */
  apply(workspace: Workspace, release: ReleaseOptions): Promise<WizardError | undefined>;
}

export const joinChange = ({ name, host }: Member): Change =>
  automaticChange('member', 'add', `member ${name} on ${host}`, 'joins as a learner, then votes');

/** Returns one change that covers all the named members, or no change if `names` is empty. */
export const changeOfMembers = (
  names: readonly string[],
  subject: string,
  effect: (names: string) => string,
): Change[] => (names.length === 0 ? [] : [automaticChange('member', 'change', subject, effect(names.join(', ')))]);

function describeAvailability({ list }: LiveMembers, restarted: readonly string[]): string {
  const voters = list?.filter(({ learner }) => !learner).length;
  if (voters !== undefined && quorumSize(voters) === voters) return '; requests fail meanwhile';
  return restarted.length > 1 ? ', one at a time' : '';
}

/**
 * Lists the restarts of the named members, as one change for each flag or unit directive that differs.
 * @param fallback - The subject to use if no difference is found, because DIR already has the new settings.
 */
export async function restartChanges(
  workspace: Workspace,
  live: LiveMembers,
  names: readonly string[],
  fallback = 'settings of members',
): Promise<Change[]> {
  const members = workspace.plan.members.filter(({ name }) => names.includes(name));
  const bySubject = new Map<string, string[]>();
  for (const member of members) {
    const settings = [
      ...(await describeChangedSettings(workspace, member)),
      ...(await describeChangedUnitLines(workspace, member)),
    ];
    for (const subject of settings.length > 0 ? settings : [fallback])
      bySubject.set(subject, [...(bySubject.get(subject) ?? []), member.name]);
  }
  return [...bySubject].flatMap(([subject, affected]) =>
    changeOfMembers(affected, subject, (list) => `restarts ${list}${describeAvailability(live, affected)}`),
  );
}

/**
 * Selects the steps that change the files that a member runs with. It ignores folders, file modes, and the lists of
 * initial members and users.
 */
export const stepsOfMember = (steps: readonly ApplyStep[], name: string): readonly ApplyStep[] =>
  steps.filter(({ action, artifact, diff }) => {
    if (!artifact.path.startsWith(`${memberTree(name)}/`) || action === 'restrict') return false;
    const edited = diff?.filter((line) => /^[-+]/.test(line));
    const isMemberList = edited?.every((line) => /INITIAL_CLUSTER|value: .*=https:/.test(line)) === true;
    return !isMemberList && artifact.kind !== 'access' && artifact.kind !== 'folder';
  });
