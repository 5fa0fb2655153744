// A phase is one kind of change: what `plan` prints for it, its action, and the fields that it records.

import type { EtcdClient } from '#cluster';
import type { BootstrapOptions } from '../../../access/bootstrap.ts';
import type { AccessCheck } from '../../../access/verify.ts';
import type { ApplyStep } from '../../../artifacts/apply.ts';
import type { DamagedKit } from '../../../artifacts/damaged-kits.ts';
import type { Workspace } from '../../../members/workspace.ts';
import type { FieldPath } from '../../../plan/selected-fields.ts';
import type { WizardError } from '../../../util/errors/errors.ts';
import type { Change } from '../../edits/change.ts';
import type { ChangeList, MemberObservation } from '../listing.ts';
import type { MemberOptions, MemberUpdater } from '../members/updater.ts';

export interface Phase {
  /**
   * Lists the changes, and makes none.
   * @param earlier - The lists of the phases before this one.
   */
  list(workspace: Workspace, observed: Observation, earlier: readonly ChangeList[]): Promise<ChangeList>;
  /** Throws to refuse the edits. No phase has run yet, so a refusal changes nothing. */
  check(progress: Progress): Promise<Partial<Progress> | undefined>;
  /**
   * Makes the changes. It observes what is left to do, because earlier phases change that, and so that a second run
   * continues an interrupted one.
   * @param record - Call it as soon as `records` are in effect, before anything else can fail. Until then, they are
   *   pending.
   */
  run(progress: Progress, record: Recorder): Promise<Partial<Progress> | undefined>;
  readonly records: Applied;
}

/** What is in effect: these fields of the edited plan, its whole text, or a plan between the record and the edits. */
export type Applied = readonly FieldPath[] | 'whole-plan' | { readonly text: string };

/**
 * Writes the record, by default with the `records` of the phase.
 * @returns False if there is no record to add these fields to, or if it would be invalid without other edits.
 */
export type Recorder = (applied?: Applied) => Promise<boolean>;

export const nothing = async (): Promise<undefined> => undefined;

export const noChanges = async (): Promise<ChangeList> => ({ changes: [] });

/** Selects the phases of a command. */
export type Job =
  /** `plan`, `apply` and `up`. */
  | 'apply'
  /** The same if nothing differs but comments or the revision. */
  | 'unchanged'
  /** The same for a cluster that is new or stopped, and stays so. Also `init` and `deploy --script`. */
  | 'idle'
  /** Like `idle`, if the files are not enough to put the edits into effect. */
  | 'files'
  | 'deploy'
  | 'deploy --keep-access'
  | 'deploy --certificates'
  | 'bootstrap'
  | 'access apply'
  /** It only lists. */
  | 'status';

/** What is observed once, before any phase lists its changes. */
export interface Observation extends MemberObservation {
  /** Whether the cluster is new or stopped, and is to stay that way. Only its files are compared then. */
  readonly isIdle: boolean;
  readonly updater: MemberUpdater;
  /** The users who were deleted from the plan, and still have access. */
  readonly missingUsers: readonly string[];
  readonly damagedKits: readonly DamagedKit[];
  readonly pkiChanges: readonly Change[];
}

/** The changes of all phases, with the observation and the options that they follow from. */
export interface ChangeSet extends Observation, Pick<ChangeList, 'changes' | 'storeAccess'> {
  readonly unknown: NonNullable<ChangeList['unknown']>;
  readonly unverified: NonNullable<ChangeList['unverified']>;
}

export interface AccessOptions extends Pick<BootstrapOptions, 'level' | 'passwordsOf' | 'announce'> {
  /** Uses only the members that serve, and skips the phase if none does. Otherwise that is an error. */
  readonly onlyServing?: boolean;
  /**
   * Decides whether disabled auth is enabled; by default, it is if that is safe. It may add users to the plan, return
   * `skip` to leave the store as it is, or throw to abort.
   */
  readonly reviewAuth?: (
    client: EtcdClient,
    workspace: Workspace,
  ) => Promise<NonNullable<BootstrapOptions['enablesAuth']> | 'skip'>;
}

export interface AccessResult {
  /** Undefined while auth is disabled. */
  readonly check: AccessCheck | undefined;
}

export interface ApplyRequest {
  readonly job: Job;
  /** The users who were deleted from the plan, and whose removal was confirmed. */
  readonly revoke: readonly string[];
  /** The changes that were confirmed. A command with a review of its own, such as `deploy`, has none. */
  readonly listed?: ChangeSet;
  /** The passwords of new kits, by user. */
  readonly passwords?: ReadonlyMap<string, string>;
  readonly members?: MemberOptions & { readonly updater: MemberUpdater };
  readonly access?: AccessOptions;
}

/** The request, and what the phases so far have found and done. */
export interface Progress {
  readonly request: ApplyRequest;
  /** A phase that may have changed the plan returns a reopened workspace. */
  readonly workspace: Workspace;
  /** The steps that were taken on DIR's files. */
  readonly steps: readonly ApplyStep[];
  /** The phases that have run, but whose fields stay pending. */
  readonly unrecorded: readonly Phase[];
  /** Renders the record without the access that the edits take away. Undefined if they take none. */
  readonly withdrawal?: () => string;
  /** Why some members could not be updated. The command throws this error after reporting its other results. */
  readonly incomplete?: WizardError | undefined;
  /** Undefined unless the store has the plan's users and roles. */
  readonly access?: AccessResult | undefined;
}
