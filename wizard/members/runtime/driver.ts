// The interface between a rollout and the place where members run.

import type { LogPatch } from '#cluster/snapshots';
import type { Member } from '../../plan/plan.ts';
import type { WizardError } from '../../util/errors/errors.ts';
import type { Preparation } from '../engine/etcd-upgrades.ts';
import type { ReleaseName, ReleaseOptions } from '../packaging/release.ts';
import type { DataFacts } from './data-facts.ts';

export const changeScopes = ['certificates', 'group-roles', 'settings', 'version', 'membership', 'data'] as const;

/** The category of a change. Each command declares the scopes that it may change. */
export type ChangeScope = (typeof changeScopes)[number];

export interface RolloutRequest {
  /** The members that may be changed. */
  readonly members: readonly Member[];
  readonly scopes: ReadonlySet<ChangeScope>;
  readonly release?: ReleaseOptions;
  /** If set, unchanged members are restarted too, and those restarts count as changes of this scope. */
  readonly restart?: ChangeScope | undefined;
  /** Whether `restart` also starts the members that are not running. */
  readonly startsStopped?: boolean;
  /** Whether to skip members that are not running, instead of starting them. Only local members support this. */
  readonly skipsStopped?: boolean;
  /** Replaces the members' data with what `snapshot restore` has created. */
  readonly restore?: boolean;
  /** The value of ETCD_INITIAL_CLUSTER for a joining member, if the plan has other members that have not joined yet. */
  readonly initialCluster?: string;
  /** For a dry run: compares the hosts with the plan's settings, even if DIR does not have them yet. */
  readonly usesPlannedFiles?: boolean;
  /** Whether members may go back to the previous minor version of etcd. The caller has to ask the user. */
  readonly allowsDowngrade?: boolean | undefined;
  /** Whether members are restarted, or get a peer's etcd, only because an older etcd is installed. */
  readonly followsOlderEtcd?: boolean | undefined;
  /** Whether to accept hosts that trust a different CA, which is then replaced. */
  readonly replaceCa?: boolean;
  /**
   * Whether this is a deployment, which checks all hosts first and finishes only when all these members are healthy.
   */
  readonly isDeployment?: boolean;
}

export interface FileChange {
  readonly path: string;
  readonly scope: ChangeScope;
  /**
   * When the change takes effect. A `live` change needs no restart. A `restart` change is uploaded immediately, and
   * takes effect at the next restart. A `turn` change is uploaded just before the member's own restart, so that a crash
   * or reboot can't apply it to all members at once. An `optional` change matters only at a first start, and never
   * counts as pending.
   */
  readonly effect: 'live' | 'restart' | 'turn' | 'optional';
  /** What is wrong with the file on the host apart from its content: `is missing`, `is not enabled`. */
  readonly defect?: string;
}

/** A flag, variable, unit directive or pod field whose value on a host differs from the plan's. */
export interface SettingChange {
  /** Where it is set. `unit` and `service` are the sections of a systemd unit. */
  readonly place: 'flags' | 'environment' | 'unit' | 'service' | 'pod';
  readonly name: string;
  /** The value on the host, with secrets hidden. Undefined if it is not set. */
  readonly present: string | undefined;
  /** The value that follows from the plan, in the same form. */
  readonly planned: string | undefined;
}

/** The value of `FileChange.defect` for a file that the host lacks. */
export const missingFile = 'is missing';

export const hostObstacleKinds = ['override', 'untried', 'disabled'] as const;

/**
 * A problem on a host that Quorate must not change itself. `override` is a systemd drop-in that replaces settings of
 * the plan. `untried` is a drop-in that is newer than its unit's last start. `disabled` is another unit that the member
 * needs at boot, but that is disabled.
 */
export interface HostObstacle {
  readonly kind: (typeof hostObstacleKinds)[number];
  /** The unit that it affects. */
  readonly unit: string;
  /** The path of the drop-in, or the name of the disabled unit. */
  readonly subject: string;
}

/** The state of a member's host, as the rollout planner needs it. */
export interface HostState {
  readonly isInstalled: boolean;
  readonly isRunning: boolean;
  /** Whether something listens on the member's client port, if the host reports that. */
  readonly isListening?: boolean;
  readonly hasData: boolean;
  readonly changes: readonly FileChange[];
  /** What differs within the files that an installed member starts with. */
  readonly settingChanges?: readonly SettingChange[];
  /** The packages of its system that the host lacks for the wanted releases. */
  readonly missingPackages?: readonly string[];
  readonly obstacles?: readonly HostObstacle[];
  readonly release: ReleaseName | undefined;
  /** The scopes of the changes that take effect when the member next starts. */
  readonly pendingRestart: readonly ChangeScope[];
  /** Whether the member's release was switched, and it has not been seen healthy since. */
  readonly isUpgrading: boolean;
  /** Whether the member runs at a different address than the plan specifies. */
  readonly isMoved: boolean;
  /** Whether it is an adopted member that has not been taken over yet. */
  readonly isForeign: boolean;
}

export interface MemberFacts {
  readonly member: Member;
  /** The same member, with the address at which it currently runs. */
  readonly present: Member;
  /** Undefined if the host can't be used, which `failure` explains. */
  readonly host: HostState | undefined;
  readonly failure?: WizardError;
  /** The release to install. Undefined if the member keeps its current release. */
  readonly wantedRelease?: ReleaseName | undefined;
  readonly hasRestoredData?: boolean;
  /** Whether the member is known to reject Quorate's client certificate until it is restarted. */
  readonly rejectsClient?: boolean;
  /** Where the member runs, such as its SSH destination. This and `measurements` are used only for output. */
  readonly destination: string;
  readonly measurements?: object | undefined;
}

/** What a driver does to one member. */
export type HostAction =
  | { readonly kind: 'install-packages'; readonly packages: readonly string[] }
  | { readonly kind: 'stage-release'; readonly to: ReleaseName }
  | {
      readonly kind: 'switch-release';
      readonly from: ReleaseName | undefined;
      readonly to: ReleaseName;
      readonly canRollBack: boolean;
    }
  | { readonly kind: 'upload'; readonly paths: readonly string[]; readonly restartFor: readonly ChangeScope[] }
  /**
   * Starts the member. `initialCluster` replaces the plan's member list if it joins while others have not joined yet.
   */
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

export type RolloutAction =
  | HostAction
  | { readonly kind: 'update-peer-url' | 'verify' | 'promote' | 'cancel-downgrade' }
  /** `version` is the version of etcd that the member is prepared for. */
  | { readonly kind: Preparation; readonly version: string };

export type RolloutStep = RolloutAction & { readonly member: string; readonly scope: ChangeScope };

export type HostStep = RolloutStep & HostAction;

/** A change of etcd's minor version that a rollout has to prepare. */
export interface MinorChange {
  readonly from: string;
  readonly to: string;
  readonly preparations: readonly Preparation[];
  /** Whether it is a downgrade of a cluster whose data has the newer format. */
  readonly convertsData: boolean;
  /** The running members that have the minor version of `from`. */
  readonly members: readonly string[];
}

/** The changes of etcd's minor version that a caller prepares. An upgrade needs a quorum, and a downgrade all members. */
export type PreparedChanges = 'none' | 'upgrades' | 'all';

/** What preflight needs to know about the running cluster. */
export interface PreflightContext {
  /** The members to check in full, because they get new settings, data or releases. */
  readonly names: readonly string[];
  /** All members that will be started or restarted, for `checkStarts`. */
  readonly started: readonly string[];
  /** Members that were added to the cluster and have never run. */
  readonly joining: readonly string[];
  /** The versions that members report. */
  readonly versions: readonly string[];
  readonly prepares: PreparedChanges;
}

/** Access to the data of the members that the driver has inspected. */
export interface MemberDataAccess {
  readonly canForceNewCluster: boolean;
  inspect(member: string): Promise<DataFacts>;
  /** Copies the member's data to a new folder on this machine. */
  copy(member: string, folder: string): Promise<void>;
}

/** What every rollout needs. */
interface CommonDriver {
  /** How long a member may take to become healthy. */
  readonly startTimeoutMs: number;
  /**
   * Inspects the requested members without changing anything.
   * @throws {@link WizardError} `stale-dir` if DIR is an outdated copy, or `host-unfit` if a deployment can't use a
   *   host.
   */
  inspect(): Promise<readonly MemberFacts[]>;
  /**
   * Checks that the members can run, without changing anything.
   * @returns The change of version that the caller has to prepare, if any.
   * @throws {@link WizardError} `host-unfit`, `port-in-use` or `member-failed` if a check fails.
   */
  preflight(context: PreflightContext): Promise<MinorChange | undefined>;
  /** Performs steps of one kind, for different members, concurrently. */
  perform(steps: readonly HostStep[]): Promise<void>;
}

/** A driver of Quorate's own members, whose releases and settings it changes too. */
export interface OwnDriver extends CommonDriver {
  readonly data: MemberDataAccess;
  /** Whether the member's last Raft snapshot has keys of etcd's v2 API. False for a member that was not requested. */
  hasV2Keys(member: string): Promise<boolean>;
  /** Rejects if the member exits instead of becoming healthy, or when the signal is aborted. */
  watchForFailure(member: string, signal: AbortSignal): Promise<never>;
  /**
   * Returns the change with which the member fails to start, if `rollBack` can undo it. A release that the rollout has
   * switched need not be reported.
   */
  findBadChange(member: string): Promise<'release' | 'settings' | undefined>;
  /** Called when the member is healthy. */
  confirm(member: string): Promise<void>;
  /** Restarts the member with its previous release and settings. */
  rollBack(member: string): Promise<void>;
}

export interface LocalRollout extends OwnDriver {
  readonly kind: 'local';
}

export interface HostRollout extends OwnDriver {
  readonly kind: 'hosts';
  /** Whether Quorate has never started a member of this cluster. */
  isFirstDeployment(): Promise<boolean>;
  /** Called before the first step that changes a member. */
  begin(): Promise<void>;
  /** Waits until the service manager also considers a healthy member started, and rejects if it does not. */
  awaitStarted(member: string): Promise<void>;
  /**
   * Prints the likely reasons why these members are not serving.
   * @returns A hint, if the cause is clear.
   */
  explain(members: readonly string[]): Promise<string | undefined>;
  /**
   * Records the outcome, also after a failure.
   * @param remaining - The steps that were deferred or not reached.
   */
  finish(done: readonly RolloutStep[], remaining: readonly RolloutStep[]): Promise<void>;
}

/** Replaces only the data of the members that kubeadm runs. */
export interface KubeadmRollout extends CommonDriver {
  readonly kind: 'kubeadm';
}

export type RolloutDriver = LocalRollout | HostRollout | KubeadmRollout;
