import type { Member } from '../plan/plan.js';

export interface DataFacts {
  /** `unreachable`: its host does not respond. `lost`: it had data, which is missing or unusable now. */
  readonly state: 'present' | 'lost' | 'unreachable';
  readonly why?: string;
  /** How to make an unreachable host usable again. */
  readonly hint?: string | undefined;
}

/** Works on single members without asking the cluster, which may have no quorum. Methods throw WizardError. */
export interface MemberControl {
  /** Whether restored data is created where the members use it. Otherwise it has to be uploaded. */
  readonly restoresInPlace: boolean;
  inspect(member: Member): Promise<DataFacts>;
  /** The last lines of its log. */
  log(member: Member, lines: number): Promise<string>;
  stop(member: Member): Promise<void>;
  restart(member: Member): Promise<void>;
  /** Copies the data of a stopped member to a new folder on this machine. */
  copyData(member: Member, folder: string): Promise<void>;
  /** Starts a stopped member as a single-member cluster (--force-new-cluster). Absent if the runtime can't. */
  readonly startAlone?: (member: Member) => Promise<void>;
}
