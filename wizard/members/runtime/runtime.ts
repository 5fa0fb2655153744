import type { Variables } from '#templates';
import type { DirCopyHeader } from '../../dir/dir-copy.ts';
import type { DirState } from '../../dir/dir-state.ts';
import type { Session } from '../../dir/session.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import type { NextStep } from '../../util/errors/hints.ts';
import type { ReleaseOptions } from '../packaging/release.ts';
import type { HostDisks } from './host-disks.ts';
import type { InstalledVersions } from './member-versions.ts';
import type { RuntimeFile } from './runtime-file.ts';

/** Why a member is unavailable. */
export interface MemberFault {
  readonly name: string;
  /** The reason, in one line. */
  readonly why: string;
  /** The next step: a command, most of the time. */
  readonly next: string;
  /** The arguments of the command in `next`, unless `recover` repairs this fault. */
  readonly command?: readonly string[];
  /** Whether a restart can't help, because its data is missing or unusable. */
  readonly hasLostData?: boolean;
}

/** A kind of change that a member's host has not received yet, according to DIR's records. */
export interface PendingChange {
  readonly member: string;
  readonly scope: 'certificates' | 'settings';
  /** Identifies the files that the host is to get. */
  readonly digest?: string;
  /**
   * Set if only the revocation list is missing, and the host fetches it from the store. It may have done so by now,
   * which only the host or its member can show.
   */
  readonly isFetched?: true;
}

export interface GuardOptions extends Pick<Session, 'dir' | 'dirState' | 'signal' | 'isUrgent'> {
  /**
   * How the command uses the hosts. With `check`, they are checked for a newer copy of DIR first, and record DIR's
   * generation afterwards. With `read`, they are only checked. With `deploy`, the command itself deploys over SSH. With
   * `none`, it needs no host, or has to work even if DIR is outdated.
   */
  readonly hosts: 'check' | 'read' | 'deploy' | 'none';
  readonly replaceCa: boolean;
  /** Whether the command is refused if no host can confirm that DIR is the newest copy. */
  readonly mayGrant: () => Promise<boolean>;
  readonly warn: (text: string) => void;
  /** Rereads the plan after the command has run. Resolves to undefined if it is invalid. */
  readonly readPlan: () => Promise<Plan | undefined>;
}

/** The hosts that keep the copy of DIR for the plan's `admins`. */
export interface CopyStore {
  /**
   * Returns the header of each reachable host's copy of DIR, by member name. It is undefined if the host has no copy.
   */
  readHeaders(): Promise<ReadonlyMap<string, DirCopyHeader | undefined>>;
  /** Uploads a copy of DIR to these members' hosts. Hosts on which the member is not installed are skipped. */
  storeCopy(
    copy: Buffer,
    members: readonly string[],
  ): Promise<{ readonly stored: readonly string[]; readonly failures: readonly Error[] }>;
}

export interface SharedHosts extends CopyStore {
  /**
   * Runs `work` while holding a lease on the hosts, which keeps other administrators from changing the cluster.
   * @throws {@link WizardError} `busy` if another administrator holds the lease for too long.
   */
  withLease<Result>(who: string, work: () => Promise<Result>, waitMs?: number): Promise<Result>;
  /**
   * Uploads a snapshot to the hosts' backups, and returns the members whose hosts have it at `path`.
   * @throws {@link WizardError} `host-failed` if no host accepts it.
   */
  storeSnapshot(file: string): Promise<{ readonly names: readonly string[]; readonly path: string }>;
  /** Lets these members' hosts pass their copy on to the backups now, and not at their next upkeep. */
  forwardCopy(members: readonly string[]): Promise<void>;
}

export interface StartInstructions {
  readonly intro: string;
  readonly lines: readonly string[];
}

/** Parts of messages that depend on where members run. */
export interface RuntimeTexts {
  /** The command that starts all members: `quorate deploy`. */
  readonly start: string;
  /** The command that starts the members on restored data. */
  readonly startRestored: string;
  /** What an alert suggests for a member that is down. */
  restartMember(): string;
  /** How the user restarts a member that Quorate does not manage. */
  manualRestart(member: Member): NextStep;
  /** The hint for members that do not reload new certificates. */
  readonly reloadHint: string;
  /** Says how to add a user to the store, after they were added to the plan while the cluster was down. */
  addToStore(reason: string): string;
  /**
   * The command that uploads changed files of DIR to the members; undefined if there is none.
   * @param unmanaged - A member that Quorate did not install, which may have no SSH.
   */
  deliver(dir: string, unmanaged?: Member): string | undefined;
  /** Text to append to the message `members reload them automatically`, such as " once they are on their hosts". */
  readonly whenUploaded: string;
  /** Warnings about where a Kubernetes control plane can reach the members from. */
  readonly reachability: readonly string[];
  /**
   * Returns the commands that start a new cluster.
   * @param deployOptions - The options of `quorate deploy` that select the release.
   */
  firstStart(dir: string, deployOptions: readonly string[]): StartInstructions;
  /** Returns instructions for letting Quorate take over the members of an adopted cluster. */
  adoption(dir: string): readonly string[];
  /**
   * Returns the shell command that installs and starts a member without SSH.
   * @param isReplaced - Whether an earlier member may have left its data.
   */
  installLine(member: Member, dir: string, isReplaced: boolean, etcdVersion?: string): string;
}

/** The files and addresses that follow from the plan. Pure. */
export interface MemberLayout {
  /** The machines that have members or DIR, for monitoring. */
  readonly machines: readonly string[];
  /** Whether DIR has the members' certificates and settings. It does not if another tool runs them. */
  readonly hasMemberFiles: boolean;
  /** Returns the generated files that belong to the whole cluster rather than to one member. */
  clusterFiles(): readonly RuntimeFile[];
  /** The member's ETCD_* variables, which both engines read. */
  settings(member: Member, dir: string): Variables;
  /** The member's generated files: its settings file, units or manifest. */
  files(member: Member, dir: string): readonly RuntimeFile[];
  /** The private folders that DIR needs for the members' data, relative to it. */
  dataFolders(): readonly string[];
  /** The member's copy of the revocation list, relative to DIR. */
  crlPath(member: string): string;
}

/**
 * Who starts and restarts the members now.
 * - `local`: Quorate, as processes on this machine
 * - `ssh`: Quorate, on the hosts where `deploy` has installed them
 * - `adopted-local`: their previous owner on this machine, until `up` takes them over
 * - `user`: the administrator or another tool, also before the first `deploy`
 */
export type Manager = 'local' | 'ssh' | 'adopted-local' | 'user';

/** What every run mode can say about its members. */
interface Members {
  manager(dirState: DirState): Promise<Manager>;
  /** The members of the plan that DIR knows to have run. */
  startedMembers(dirState: DirState): Promise<readonly string[]>;
  /** The adopted members that have not been taken over yet. */
  foreignMembers(dirState: DirState): Promise<readonly string[]>;
}

/** Members that Quorate can start. */
interface StartableMembers extends Members {
  /**
   * Checks a member's host and ports before it is added.
   * @throws {@link WizardError} `port-in-use`, `host-failed` or `host-unfit` if the member can't run there.
   */
  prepareMember(session: Session, member: Member, release: ReleaseOptions): Promise<void>;
  /** Forgets that members of these names have run, before the names are used again. */
  forgetMembers(dirState: DirState, names: readonly string[]): Promise<void>;
  /** The last lines of a member's log. */
  readLog(session: Session, member: Member, lines: number): Promise<string>;
  /** Reads which etcd these members start with next. Skips hosts whose login would prompt. */
  readInstalledVersions(session: Session, members: readonly Member[]): Promise<InstalledVersions>;
}

export type StopReason = 'not-started' | 'stopped' | 'machine-restarted' | 'killed';

/** The data folders of members on this machine. */
export interface LocalData {
  folder(member: Member, dir: string): string;
  hasData(dir: string): Promise<boolean>;
  memberHasData(member: Member, dir: string): Promise<boolean>;
  /** Fails with `files-refused` if a member's data folder is not empty. */
  requireEmpty(dir: string): Promise<void>;
  /**
   * Records the plan's addresses for the members, because a restored cluster uses those instead of its previous ones.
   */
  recordAddresses(dirState: DirState): Promise<void>;
}

/** Processes on this machine. */
export interface LocalMembers extends StartableMembers {
  readonly kind: 'local';
  readonly data: LocalData;
  /** The members that have no process. */
  stoppedMembers(dir: string): Promise<readonly string[]>;
  /** Why a stopped member has no process, if there is no fault. */
  stopReason(dirState: DirState, member: string): Promise<{ readonly ended: StopReason; readonly reason: string }>;
  /** Why these members do not respond. */
  diagnose(dirState: DirState, silent: readonly Member[]): Promise<readonly MemberFault[]>;
  /**
   * Rejects settings that would have no effect with the installed engine.
   * @throws {@link WizardError} `plan-refused` if there is such a setting.
   */
  checkSettings(dir: string): Promise<void>;
  /** Whether a member runs with other settings than the plan's. */
  runsOtherSettings(dir: string): Promise<boolean>;
  /** Starts the process that ends grants on etcd, unless it runs, or the members' previous owner still runs them. */
  startEndDateProcess(dirState: DirState): Promise<void>;
  /**
   * Stops a member that has left the cluster.
   * @returns The path to which its data was moved, if any.
   */
  stopRemoved(session: Session, member: string): Promise<string | undefined>;
}

export interface HostPrograms {
  /** The version of the hosts' Node.js, for a recovery in which no host is left to copy it from. */
  readonly node?: string;
  /** The version of Quorate in the same release. */
  readonly quorate?: string;
  /** Maps the ids of the releases that `--program` has named to the version of the Quorate that installed them. */
  readonly chosen?: Readonly<Record<string, string>>;
}

/** Units or static pods on hosts that Quorate logs in to. */
export interface SshMembers extends StartableMembers {
  readonly kind: 'ssh';
  pendingChanges(dirState: DirState): Promise<readonly PendingChange[]>;
  /** The `cluster.instance` that was deployed; empty for none. */
  deployedInstance(dirState: DirState): Promise<string | undefined>;
  /** Maps each member's name to the version of etcd or Quorate that its host had when it was last reached. */
  releases(dirState: DirState): Promise<ReadonlyMap<string, string>>;
  /** Returns what DIR has recorded about Quorate's programs on the hosts. */
  programs(dirState: DirState): Promise<HostPrograms>;
  /** Finds which of these members stay down because their data is gone. Skips hosts whose login would prompt. */
  findLostData(session: Session, members: readonly Member[]): Promise<readonly MemberFault[]>;
  /** Finds which of these members have Debian's etcd package on their host. Skips hosts whose login would prompt. */
  findEtcdPackages(session: Session, members: readonly Member[]): Promise<readonly Member[]>;
  /** Gives access to the hosts' backups and free space. Undefined until Quorate has installed the members. */
  openHostDisks(session: Session): Promise<HostDisks | undefined>;
  /** Opens the hosts that keep the shared copy of DIR. */
  openSharedHosts(session: Session): Promise<SharedHosts>;
  /**
   * Stores a copy of a shared DIR on those hosts, if they accept it. Call it before a write to the store that depends on
   * what DIR has recorded. Rollouts store the copy themselves.
   */
  storeCopyAhead(session: Pick<Session, 'dir' | 'dirState' | 'signal'>): Promise<void>;
  /** Uninstalls a member that has left the cluster. Its data is kept. */
  uninstall(session: Session, member: Member): Promise<void>;
}

/** Members that the user or another tool starts. */
interface UnmanagedMembers extends Members {
  /** The hint of a command that refuses to start them. */
  readonly startHint: string;
}

/** Units or static pods whose files the user copies. Only `quorate deploy` logs in to their hosts. */
export interface FilesOnlyMembers extends UnmanagedMembers, Pick<StartableMembers, 'forgetMembers'> {
  readonly kind: 'files-only';
}

/** The pods of a StatefulSet. */
export interface StatefulSetMembers extends UnmanagedMembers {
  readonly kind: 'statefulset';
  /** Fails if Kubernetes has a Secret that DIR's would wrongly replace. */
  requireOwnSecret(dirState: DirState): Promise<unknown>;
  /** Packs the members' certificates in DIR into the Secret's manifest. */
  updateSecret(dirState: DirState): Promise<void>;
  /** Finds which of these members have a pod that is not running. */
  findPodFaults(silent: readonly Member[]): Promise<readonly MemberFault[]>;
}

/** Members that kubeadm, k3s, Ansible or another tool runs. */
export interface ExternalMembers extends UnmanagedMembers {
  readonly kind: 'external';
}

/** Observes and changes the members. For anything beyond {@link Members}, a caller tests `kind`. */
export type MemberDriver = LocalMembers | SshMembers | FilesOnlyMembers | StatefulSetMembers | ExternalMembers;

/** Where and how the members of a plan run. All paths named `dir` are DIR, absolute. */
export interface Runtime<Driver extends MemberDriver = MemberDriver> {
  readonly layout: MemberLayout;
  readonly driver: Driver;
  readonly texts: RuntimeTexts;
}

export const canStartMembers = (driver: MemberDriver): driver is LocalMembers | SshMembers =>
  driver.kind === 'local' || driver.kind === 'ssh';

interface Site {
  readonly dir: string;
  readonly dirState: DirState;
  readonly runtime: Runtime;
}

/** The members that are known to have no process, without contacting any member or host. */
export const stoppedMembers = async ({ dir, runtime: { driver } }: Site): Promise<readonly string[]> =>
  driver.kind === 'local' ? driver.stoppedMembers(dir) : [];

/** The changes in DIR that Quorate has yet to upload over SSH. */
export const pendingUploads = async ({ dirState, runtime: { driver } }: Site): Promise<readonly PendingChange[]> =>
  driver.kind === 'ssh' ? driver.pendingChanges(dirState) : [];

/** Rejects settings that would have no effect, if this machine has the engine. On hosts, a rollout checks them. */
export async function checkSettings({ dir, runtime: { driver } }: Site): Promise<void> {
  if (driver.kind === 'local') await driver.checkSettings(dir);
}
