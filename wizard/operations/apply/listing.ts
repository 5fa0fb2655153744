// What the functions that list changes get, and what they return.

import type { LiveAccess } from '../../access/drift.ts';
import type { EarlierAccess } from '../../access/live.ts';
import type { Verification } from '../../access/probes/verification.ts';
import type { ApplyStep } from '../../artifacts/apply.ts';
import type { ReleaseOptions } from '../../members/packaging/release.ts';
import type { Departure } from '../../plan/departures.ts';
import type { Member } from '../../plan/plan.ts';
import type { WizardError } from '../../util/errors/errors.ts';
import type { Change } from '../edits/change.ts';
import type { LiveMembers } from '../member-state/live.ts';

/** The changes are applied with the options with which they were listed. */
export interface ApplyOptions {
  readonly release?: ReleaseOptions;
  readonly allowsDowngrade?: boolean;
  /** False if a new or stopped cluster is to stay that way. */
  readonly starts?: boolean;
  /** Whether to list the restart that closes connections which earlier revocations have left open. */
  readonly listsConnections?: boolean;
  /** The text of the plan file, if the workspace's plan is an edit of it that is not saved yet, as for `--set`. */
  readonly savedText?: string | undefined;
}

export interface ListOptions extends ApplyOptions {
  /** How thorough the comparison is. `quick` does not log in to hosts or test passwords. */
  readonly depth: 'quick' | 'full';
  /** The cluster's state, if the caller has already read it. Such a caller also checks the portal and upkeep itself. */
  readonly observed?: { readonly live: LiveMembers; readonly access: LiveAccess };
}

export interface MemberObservation extends ListOptions {
  readonly live: LiveMembers;
  /** The members that have to join. */
  readonly added: readonly Member[];
  /** The members that have to be removed or replaced. */
  readonly departures: readonly Departure[];
  /** The pending steps that would make DIR's files match the plan. */
  readonly steps: readonly ApplyStep[];
}

export interface ChangeList {
  readonly changes: readonly Change[];
  /** Work whose changes can be listed only once earlier work is done. These lines come last. */
  readonly later?: readonly Change[];
  /** The errors that prevented parts of the comparison, so that `changes` may be incomplete. */
  readonly unknown?: readonly WizardError[];
  /** The claims that Quorate has no way to check, such as whether a member starts at boot. */
  readonly unverified?: readonly Verification[];
  /** Whether the cluster does not serve, and these changes are expected to start it. */
  readonly startsCluster?: boolean;
  /** The store's users and roles as they were read for this comparison. */
  readonly storeAccess?: EarlierAccess | undefined;
}
