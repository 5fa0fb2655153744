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
  /** `quick` logs in to no host and tries no password. */
  readonly depth: 'quick' | 'full';
  readonly release?: ReleaseOptions;
  /** From a caller that has asked the cluster already, and examines the portal and upkeep itself. */
  readonly observed?: { readonly live: LiveMembers; readonly access: LiveAccess };
}

/** What was observed before the members' changes are listed. */
export interface MemberObservation extends ListOptions {
  readonly live: LiveMembers;
  readonly added: readonly Member[];
  /** The files of DIR that are not written yet. */
  readonly steps: readonly ApplyStep[];
}

export interface ChangeList {
  readonly changes: readonly Change[];
  /** Why the list may be incomplete. */
  readonly unknown: readonly WizardError[];
  /** What Quorate has no way to compare. */
  readonly unverified?: readonly Verification[];
}

export interface MemberPhase {
  /** Changes nothing. */
  list(workspace: Workspace, observed: MemberObservation): Promise<ChangeList>;
  /** Runs the checks that `list` has left out, before any file is written. */
  check?(workspace: Workspace, release: ReleaseOptions): Promise<void>;
  /** Runs once DIR matches the plan. @returns an error to report after the other phases, if some members were left out */
  apply(workspace: Workspace, release: ReleaseOptions): Promise<WizardError | undefined>;
}

export const joinChange = ({ name, host }: Member): Change =>
  automaticChange('member', 'add', `member ${name} on ${host}`, 'joins as a learner, then votes');

/** One change for all these members, or none without any. */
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

/** A change for each flag or unit line that differs. @param fallback the subject if DIR has the new settings already */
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

/** The steps that change what a member runs with: not its list of initial members or users, nor a file mode. */
export const stepsOfMember = (steps: readonly ApplyStep[], name: string): readonly ApplyStep[] =>
  steps.filter(({ action, artifact, diff }) => {
    if (!artifact.path.startsWith(`${memberTree(name)}/`) || action === 'restrict') return false;
    const edited = diff?.filter((line) => /^[-+]/.test(line));
    const isMemberList = edited?.every((line) => /INITIAL_CLUSTER|value: .*=https:/.test(line)) === true;
    return !isMemberList && artifact.kind !== 'access' && artifact.kind !== 'folder';
  });
