import type { Cluster } from './cluster.ts';
import type { Edit } from './edit.ts';
import type { SiteKind } from './site.ts';

type Action = (cluster: Cluster) => Promise<unknown>;

interface RowBase {
  readonly edits: readonly Edit[];
  /** By default it runs on both sites and both engines. */
  readonly only?: SiteKind | Cluster['engine'];
  /** What `apply` has to print. */
  readonly says?: RegExp;
}

interface Observed extends RowBase {
  /** Throws unless the edit is in effect, so it has to throw before the edit. */
  readonly check?: Action;
  /** Throws if the edit has broken something. It passes before the edit too. */
  readonly keeps?: Action;
  /** What the list of changes has to say, before anything is confirmed. */
  readonly warns?: RegExp;
  /** Clients get new kits after this edit. */
  readonly locksOutKits?: true;
}

export interface InEffect extends Observed {
  readonly outcome: 'in effect';
}

export interface AfterRestart extends Observed {
  readonly outcome: 'after a restart';
  readonly restarts: 'all' | readonly string[];
}

export interface LeftToUser extends Observed {
  readonly outcome: 'left to the user';
  readonly says: RegExp;
}

export interface Refused extends RowBase {
  readonly outcome: 'refused';
  /** The field, and the way to achieve the change. */
  readonly says: RegExp;
}

export type AcceptedRow = InEffect | AfterRestart | LeftToUser;
export type Row = AcceptedRow | Refused;

/** Rows that one `apply` gets together. Refused rows are tried first, one at a time. */
export interface Round {
  /** For edits that reach hosts in the same way as those of another round. No later round may depend on it. */
  readonly only?: 'local';
  readonly rows: readonly Row[];
  /**
   * What the user does after `apply`: the steps left to them, or the command that the fields configure.
   * @param printed - the output of `apply`
   */
  readonly followUp?: (cluster: Cluster, printed: string) => Promise<unknown>;
}

/** Successive rounds on one cluster. */
export interface Topic {
  readonly title: string;
  readonly only?: SiteKind;
  /** Hosts without a member, besides the three with one. */
  readonly spareHosts?: number;
  /** Creates what the plans refer to. */
  readonly prepare?: Action;
  /** How its first plan differs from that of `Cluster`. */
  readonly initial: readonly Edit[];
  readonly afterStart?: Action;
  readonly rounds: readonly Round[];
}
