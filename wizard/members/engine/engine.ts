import type { LastEntry, SnapshotRestoreOptions, SnapshotRestoreResult, SnapshotSummary } from '#cluster/snapshots';
import type { MemberUnit, Variables } from '#templates';
import type { EngineName } from '../../plan/plan.ts';
import type { Finding } from '../../util/errors/finding.ts';
import type { Release, ReleaseRequest } from '../packaging/release.ts';

/** A program on this machine, with its arguments. */
export interface Executable {
  readonly file: string;
  readonly args: readonly string[];
  /** The folders that PATH must have for `Engine.executable` to find it again. */
  readonly searchPath: readonly string[];
}

export interface RestoreProgress {
  readonly signal: AbortSignal;
  readonly progress: (done: number, whole: number) => void;
}

/** What differs between the included store and etcd. */
export interface Engine {
  readonly name: EngineName;
  /** The name used in messages: `the included store`. */
  readonly title: string;
  /** What a unit or pod runs. */
  readonly command: readonly [program: string, ...args: string[]];
  readonly unit: Pick<MemberUnit, 'documentation' | 'finalExitCode' | 'notifiesFromChild'> & {
    readonly product: string;
    /** Whether a member opens its client port only once it has a quorum. */
    readonly listensAfterQuorum?: boolean;
  };
  /** Whether a member reports the flags that it was started with. */
  readonly reportsSettings: boolean;
  /**
   * Whether a running member reads changed CA certificates. Both engines reload their own certificates and revocation
   * lists.
   */
  readonly reloadsCa: boolean;
  /** Whether it closes the watches of a removed user. */
  readonly closesRevokedConnections: boolean;
  /** Whether it verifies who signed a revocation list, and so needs the list of each CA. */
  readonly verifiesCrls: boolean;
  /** Whether it trusts an intermediate CA only in OpenSSL's form, as a `TRUSTED CERTIFICATE`. */
  readonly needsMarkedAnchors: boolean;
  /** Whether a new cluster starts with the plan's users, and with auth enabled. */
  readonly readsInitialAccess: boolean;
  /** Whether members remember the requests that they have rejected. */
  readonly recordsDenials: boolean;
  /** Whether its /version has the version of Quorate. */
  readonly reportsQuorateVersion: boolean;
  /** Whether a request waits until the log has reached the index in its auth token. A restore starts a new log. */
  readonly waitsForTokenIndex: boolean;
  /** Whether it recognizes members by a reserved name in their peer certificates. */
  readonly needsPeerName: boolean;
  /** What to do for a host that lacks the engine; undefined if Quorate always has a release for it. */
  readonly installHint: string | undefined;

  /** @param certificates - the folder with the member's files, as the member sees it */
  settings(certificates: string, peerDomain: string | undefined): Variables;
  /** @param repository - the name of images that Quorate builds */
  defaultImage(repository: string): string;
  /**
   * Runs a member on this machine.
   * @throws {@link WizardError} `engine-missing`
   */
  executable(): Promise<Executable>;
  /** False if `executable` fails when it is only asked for its version. */
  runsLocally(): Promise<boolean>;
  /** The version of `executable`; undefined if it is unknown. */
  localVersion(): Promise<string | undefined>;

  /**
   * The release to install with systemd; undefined if hosts keep what they have.
   * @throws {@link WizardError} `engine-missing`, `usage`
   */
  release(request: ReleaseRequest): Promise<Release | undefined>;
  /** Builds `defaultImage`; undefined if the kubelet pulls it. */
  image(request: ReleaseRequest): Promise<Release | undefined>;
  /** Why `version` can't start on restored data with this storage version. */
  checkRestoredData(storageVersion: string, version: string): readonly Finding[];
  /** Which of these settings of the plan this version would accept without effect. */
  findIgnoredSettings(names: readonly string[], version: string): readonly Finding[];
  /** Why this version can't run a member at all. */
  checkVersion(version: string): readonly Finding[];
  /** Known flaws in how this version enforces permissions. */
  versionWarnings(version: string): readonly Finding[];

  hasData(folder: string): Promise<boolean>;
  /**
   * In hexadecimal.
   * @throws if the data is damaged
   */
  clusterId(folder: string): Promise<string | undefined>;
  /**
   * The last Raft log entry of a stopped member.
   * @throws if the data is damaged
   */
  lastEntry(folder: string): Promise<LastEntry | undefined>;
  /**
   * A snapshot of a stopped member's store.
   * @param scratch - a folder for temporary files
   */
  snapshotOfData(folder: string, scratch: string): AsyncIterable<Uint8Array>;
  /** The format of restored data; '' if every version reads it. */
  storageVersion(folder: string): Promise<string>;
  /** @returns a summary of the snapshot, or the name of the tool that restored it */
  restoreSnapshot(
    order: SnapshotRestoreOptions,
    summary: SnapshotSummary,
    options: RestoreProgress,
  ): Promise<SnapshotRestoreResult | string>;
}
