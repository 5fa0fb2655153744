// What the planner of a rollout is given, and what it returns.

import type { ReleaseName } from '../packaging/release.ts';
import type { ChangeScope, HostState, RolloutStep } from '../runtime/driver.ts';

export interface DesiredMember {
  readonly name: string;
  /** Undefined if it keeps the release that it has. */
  readonly release: ReleaseName | undefined;
  /** Whether it needs a restart to run the version of etcd that is installed. */
  readonly runsOtherVersion?: boolean;
  /** Whether a restored snapshot replaces its data. */
  readonly restoresData: boolean;
  /** Whether its settings say that it joins a cluster. */
  readonly joins: boolean;
}

export interface DesiredState {
  /** The members that may be changed. */
  readonly members: readonly DesiredMember[];
  /** Forces a restart of unchanged members, attributed to this scope. */
  readonly restart: ChangeScope | undefined;
  /** Whether `restart` also starts the members that are not running. */
  readonly startsStopped?: boolean | undefined;
  /** Replaces the member list in the settings of a member that joins. */
  readonly initialCluster?: string | undefined;
  /** Whether Quorate has never started a member of this cluster. */
  readonly isFirstDeployment: boolean;
  /** Whether members that are not changed have to be healthy too. */
  readonly verifiesAll: boolean;
}

export interface ObservedMember {
  readonly name: string;
  /** `joining`: it was added as a learner, and has never run. `absent`: the running cluster does not list it. */
  readonly role: 'voter' | 'learner' | 'joining' | 'absent';
  /** Whether it answers and knows the leader. */
  readonly isServing: boolean;
  readonly isLeader: boolean;
  /** Whether the cluster knows it by another peer URL than the plan's. */
  readonly hasOtherPeerUrl: boolean;
  /** Undefined if its host was not asked, or did not respond. */
  readonly host: HostState | undefined;
}

/** All members of the plan and of the cluster. */
export type ObservedState = readonly ObservedMember[];

export interface DeferredStep {
  readonly step: RolloutStep;
  /**
   * Why it is deferred. `scope`: the command may not do it. `quorum`: the cluster would lose quorum. `host`: a host is
   * unreachable. `unresponsive`: no majority responds, but it may be serving its clients.
   */
  readonly reason: 'scope' | 'quorum' | 'host' | 'unresponsive';
}

export interface Rollout {
  /** Phases run in order. The steps of a phase are of one kind, for different members, and run concurrently. */
  readonly phases: readonly (readonly RolloutStep[])[];
  readonly deferred: readonly DeferredStep[];
}
