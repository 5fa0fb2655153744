// The interface between a rollout and the place where members run.

import type { LogPatch } from '#cluster/snapshots';
import type { WizardError } from '../errors/errors.js';
import type { ReleaseName, ReleaseOptions } from '../packaging/release.js';
import type { Member } from '../plan/plan.js';
import type { DataFacts } from './data-facts.js';

export const changeScopes = ['certificates', 'group-roles', 'settings', 'version', 'membership', 'data'] as const;

/** The category of a change. Each command declares the scopes that it may change. */
export type ChangeScope = (typeof changeScopes)[number];

export interface RolloutRequest {
  /** The members that may be changed. */
  readonly members: readonly Member[];
  readonly scopes: ReadonlySet<ChangeScope>;
  readonly release?: ReleaseOptions;
  /** Forces a restart of unchanged members, attributed to this scope. */
  readonly restart?: ChangeScope | undefined;
  /** Whether `restart` also starts the members that are not running. */
  readonly startsStopped?: boolean;
  /** Leaves out the members that are not running, instead of starting them. Only for local members. */
  readonly skipsStopped?: boolean;
  /** Replaces the members' data with what `snapshot restore` has created. */
  readonly restore?: boolean;
  /** The member list for a member that joins, if the plan has others that have not joined yet. */
  readonly initialCluster?: string;
  /** For a dry run: compares the hosts with the plan's settings, even if DIR does not have them yet. */
  readonly usesPlannedFiles?: boolean;
  /** Accepts hosts that trust another CA. */
  readonly replaceCa?: boolean;
  /** A deployment checks all hosts first, and ends only when all these members are healthy. */
  readonly isDeployment?: boolean;
}

export interface FileChange {
  readonly path: string;
  readonly scope: ChangeScope;
  /**
   * `live`: it takes effect without a restart of the member. `restart`: it is uploaded at once, and takes effect at a restart.
   * `turn`: it is uploaded just before the restart, so that a crash or reboot can't apply it to all members at once.
   * `optional`: it matters only at a first start, and is never pending.
   */
  readonly effect: 'live' | 'restart' | 'turn' | 'optional';
  /** What is wrong with the file on the host apart from its content: `is missing`, `is not enabled`. */
  readonly defect?: string;
}

/** The defect of a file that a host lacks. */
export const missingFile = 'is missing';

export const hostObstacleKinds = ['override', 'untried', 'disabled'] as const;

/**
 * Something on a host that is not Quorate's to change. `override`: a drop-in that replaces settings of the plan. `untried`: a
 * drop-in that is newer than its unit's last start. `disabled`: another unit, which the member needs at boot.
 */
export interface HostObstacle {
  readonly kind: (typeof hostObstacleKinds)[number];
  /** The unit that it affects. */
  readonly unit: string;
  /** A path, or the name of a unit. */
  readonly subject: string;
}

/** A member's host, as far as the planner needs to know it. */
export interface HostState {
  readonly isInstalled: boolean;
  readonly isRunning: boolean;
  readonly hasData: boolean;
  readonly changes: readonly FileChange[];
  readonly obstacles?: readonly HostObstacle[];
  readonly release: ReleaseName | undefined;
  /** The scopes of the changes that its next start will apply. */
  readonly pendingRestart: readonly ChangeScope[];
  /** Whether its release was switched, and it has not been seen healthy since. */
  readonly isUpgrading: boolean;
  /** Whether it runs at another address than the plan's. */
  readonly isMoved: boolean;
  /** Whether it is an adopted member that has not been taken over yet. */
  readonly isForeign: boolean;
}

export interface MemberFacts {
  readonly member: Member;
  /** The member with the address at which it runs now. */
  readonly present: Member;
  /** Undefined if the host can't be used, which `failure` explains. */
  readonly host: HostState | undefined;
  readonly failure?: WizardError;
  /** Undefined if it keeps its current release. */
  readonly wantedRelease?: ReleaseName | undefined;
  readonly hasRestoredData?: boolean;
  /** Whether it is known to reject this client until it is restarted. */
  readonly rejectsClient?: boolean;
  /** For output: where it runs, and what was measured there. */
  readonly destination: string;
  readonly measurements?: object | undefined;
}

/** What a driver does to one member. */
export type HostAction =
  | { readonly kind: 'stage-release'; readonly to: ReleaseName }
  | {
      readonly kind: 'switch-release';
      readonly from: ReleaseName | undefined;
      readonly to: ReleaseName;
      readonly canRollBack: boolean;
    }
  | { readonly kind: 'upload'; readonly paths: readonly string[]; readonly restartFor: readonly ChangeScope[] }
  /** `initialCluster` replaces the plan's member list, for a member that joins while others are missing. */
  | { readonly kind: 'start'; readonly initialCluster?: string | undefined }
  | { readonly kind: 'force-new-cluster'; readonly patch: LogPatch | undefined }
  | {
      readonly kind:
        | 'upload-data'
        | 'stop'
        | 'replace-data'
        | 'archive-data'
        | 'set-new-cluster'
        | 'restart'
        | 'take-over';
    };

export type RolloutAction = HostAction | { readonly kind: 'update-peer-url' | 'verify' | 'promote' };

export type RolloutStep = RolloutAction & { readonly member: string; readonly scope: ChangeScope };

export type HostStep = RolloutStep & HostAction;

/** What preflight needs to know about the running cluster. */
export interface PreflightContext {
  /** The members to check. */
  readonly names: readonly string[];
  /** Members that were added to the cluster and have never run. */
  readonly joining: readonly string[];
  /** The versions that members report. */
  readonly versions: readonly string[];
}

/** The data of members that the driver has inspected. */
export interface MemberDataAccess {
  readonly canForceNewCluster: boolean;
  inspect(member: string): Promise<DataFacts>;
  /** Copies it to a new folder on this machine. */
  copy(member: string, folder: string): Promise<void>;
}

export interface RolloutDriver {
  /** Absent if another tool manages the members. */
  readonly data?: MemberDataAccess;
  /**
   * Inspects the requested members without changing anything.
   * @throws WizardError `stale-dir`, and in a deployment `host-unfit`
   */
  inspect(): Promise<readonly MemberFacts[]>;
  /** Whether Quorate has never started a member of this cluster. */
  isNewCluster(): Promise<boolean>;
  /** Changes nothing. @throws WizardError `host-unfit`, `port-in-use`, `member-failed` */
  preflight(context: PreflightContext): Promise<void>;
  /** Called before the first step that changes a member. */
  begin(): Promise<void>;
  /** Performs steps of one kind, for different members, concurrently. */
  perform(steps: readonly HostStep[]): Promise<void>;
  /** Rejects if the member exits instead of becoming healthy, or when the signal is aborted. */
  watchForFailure(member: string, signal: AbortSignal): Promise<never>;
  /** Rejects if the service manager does not finish starting a member that is healthy. */
  awaitStarted?(member: string): Promise<void>;
  /** Whether the member does not start with changed settings, which `rollBack` can undo. */
  hasBadSettings?(member: string): Promise<boolean>;
  /** Called when the member is healthy. */
  confirm(member: string): Promise<void>;
  /** Restarts the member with its previous release and settings. */
  rollBack(member: string): Promise<void>;
  /** Prints why these members may not serve. @returns a hint, if the cause is clear */
  explain(members: readonly string[]): Promise<string | undefined>;
  /** Records the outcome, also after a failure. @param remaining the steps that were deferred or not reached */
  finish(done: readonly RolloutStep[], remaining: readonly RolloutStep[]): Promise<void>;
}
