// How an apply updates members, which Quorate controls as local processes, over SSH, or not at all.

import type { ApplyStep } from '../../../artifacts/apply.ts';
import type { DirState } from '../../../dir/dir-state.ts';
import { memberTree } from '../../../dir/layout.ts';
import type { VersionComparison } from '../../../members/engine/version-comparison.ts';
import type { ReleaseOptions } from '../../../members/packaging/release.ts';
import { describePreparations } from '../../../members/rollout/describe.ts';
import type { MinorChange } from '../../../members/runtime/driver.ts';
import { pendingUploads } from '../../../members/runtime/runtime.ts';
import type { Workspace } from '../../../members/workspace.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { quorumSize } from '../../../plan/plan.ts';
import type { WizardError } from '../../../util/errors/errors.ts';
import type { Deployment, DeployOptions } from '../../deploy/deploy.ts';
import type { Change } from '../../edits/change.ts';
import { automaticChange, manualChange } from '../../edits/change.ts';
import type { LiveMembers } from '../../member-state/live.ts';
import type { ChangeList, MemberObservation } from '../listing.ts';

/** How hosts are updated. By default, all members are. */
export interface MemberOptions extends Partial<DeployOptions> {
  /** Called after the rollout. */
  readonly onDeployed?: (deployment: Deployment) => void;
}

export interface MemberUpdater {
  /** Whether the user installs the members' files, so that an apply only lists what they lack. */
  readonly isManual: boolean;
  /** Lists the changes that the members need, without making any. */
  list(workspace: Workspace, observed: MemberObservation): Promise<ChangeList>;
  /** Runs the checks that `list` has left out, before any file is written. */
  check(workspace: Workspace, release: ReleaseOptions, allowsDowngrade: boolean): Promise<void>;
  /** Returns the plan from which to write the files until the members have moved to their planned addresses. */
  readonly beforeMoves: (plan: Plan, dirState: DirState) => Promise<Plan>;
  /**
   * Updates the members. It runs once DIR matches the plan.
   * @returns An error if some members could not be updated. The caller reports it after the other phases.
   */
  apply(workspace: Workspace, options: MemberOptions): Promise<WizardError | undefined>;
}

/** The sections of the plan that are in effect once all members have their files. */
export const memberSections = [['cluster'], ['members'], ['pki'], ['upkeep']];

export const haveHostsSettings = async (workspace: Workspace): Promise<boolean> =>
  (await pendingUploads(workspace)).every(({ scope }) => scope !== 'settings');

export const joinChange = ({ name, host }: Member): Change =>
  automaticChange('member', 'add', `member ${name} on ${host}`, 'joins as a learner, then votes');

/** Returns one change that covers all the named members, or no change if `names` is empty. */
export const changeOfMembers = (
  names: readonly string[],
  subject: string,
  effect: (names: string) => string,
): Change[] => (names.length === 0 ? [] : [automaticChange('member', 'change', subject, effect(names.join(', ')))]);

/** Lists what precedes the restarts if they change the minor version of etcd. */
export const listPreparations = (change: MinorChange | undefined): Change[] =>
  change === undefined
    ? []
    : [automaticChange('member', 'change', `etcd ${change.to}`, `is prepared first: ${describePreparations(change)}`)];

/** Lists the problems of etcd's versions, and the steps that solve them. */
export function listVersionChanges(versions: VersionComparison | undefined, live: LiveMembers): Change[] {
  const { problems = [], restarts = [], cancelsDowngrade } = versions ?? {};
  const subject = (where: string): string => `etcd of ${where}`;
  const steps = [
    ...(restarts.length === 0 ? [] : [describeRestarts(live, restarts)]),
    ...(cancelsDowngrade ? ['cancels the downgrade'] : []),
  ];
  const solved = problems.filter(({ isSolved }) => isSolved);
  return [
    ...problems
      .filter(({ kind, isSolved }) => kind !== 'mixed' && !isSolved)
      .map(({ where, what, hint }) => manualChange('member', subject(where), what, hint)),
    ...solved.map(({ where, what }, at) =>
      automaticChange(
        'member',
        'change',
        subject(where),
        [what, ...(at === solved.length - 1 ? steps : [])].join('; '),
      ),
    ),
  ];
}

/** Describes the restart of the named members, and what it means for clients. */
export function describeRestarts({ list }: LiveMembers, names: readonly string[]): string {
  const restarts = `restarts ${names.join(', ')}`;
  const voters = list?.filter(({ learner }) => !learner).length;
  if (voters !== undefined && quorumSize(voters) === voters) return `${restarts}; requests fail meanwhile`;
  return names.length > 1 ? `${restarts}, one at a time` : restarts;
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
