import type { Variables } from '#templates';
import type { DirCopyHeader } from '../../dir/dir-copy.ts';
import type { Session } from '../../dir/session.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import type { NextStep } from '../../util/errors/hints.ts';
import type { ReleaseOptions } from '../packaging/release.ts';
import type { RolloutDriver, RolloutRequest } from './driver.ts';
import type { HostDisks } from './host-disks.ts';
import type { HostLayout } from './host-layout.ts';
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

export interface GuardOptions extends Pick<Session, 'dir' | 'signal' | 'isUrgent'> {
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
  withLease<Result>(who: string, work: () => Promise<Result>): Promise<Result>;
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
  /** The command that updates members after DIR was moved; undefined if `quorate apply` is enough. */
  readonly afterMove: string | undefined;
  /** The command that starts the members on restored data. */
  readonly startRestored: string;
  /** For members in a Kubernetes cluster: kubectl with their context and namespace. */
  readonly kubectl?: string;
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
  /** Whether the members run on the hosts of a Kubernetes control plane. */
  readonly servesKubernetes: boolean;
  /** Whether this machine has the members' addresses, and so can present their peer certificates. */
  readonly sharesAddresses: boolean;
  /** The machines that have members or DIR, for monitoring. */
  readonly machines: readonly string[];
  /** Whether DIR has the members' certificates and settings. It does not if another tool runs them. */
  readonly hasMemberFiles: boolean;
  /**
   * The folder on each host in which Quorate renews kubeadm's certificates. If it is set, `deploy --restore` works too.
   */
  readonly kubeadmPki?: string;
  /** Returns the generated files that belong to the whole cluster rather than to one member. */
  clusterFiles?(): readonly RuntimeFile[];
  /** Proposes the next member to add, if the plan determines its address. The name is absent if any name will do. */
  nextMember?(): { readonly name?: string; readonly address: string };
  /** Further names at which clients reach a member. */
  otherNames?(member: Member): readonly string[];
  /** The member's ETCD_* variables, which both engines read. */
  settings(member: Member, dir: string): Variables;
  /** The member's generated files: its settings file, units or manifest. */
  files(member: Member, dir: string): readonly RuntimeFile[];
  /** The private folders that DIR needs for the members' data, relative to it. */
  dataFolders(): readonly string[];
  /** The member's copy of the revocation list, relative to DIR. */
  crlPath(member: string): string;
  /**
   * Returns the names and paths on the members' hosts.
   * @throws {@link WizardError} `usage` if the members do not run on hosts.
   */
  hostLayout(): HostLayout;
}

/**
 * Who starts and restarts the members now.
 * - `local`: Quorate, as processes on this machine
 * - `ssh`: Quorate, on the hosts where `deploy` has installed them
 * - `adopted-local`: their previous owner on this machine, until `up` takes them over
 * - `user`: the administrator or another tool, also before the first `deploy`
 */
export type Manager = 'local' | 'ssh' | 'adopted-local' | 'user';

/** Observes and changes the members. */
export interface MemberDriver {
  /** Fails if a new DIR's files would replace those of an installed cluster. Called before the DIR is written. */
  requireNoOtherInstallation?(dir: string): Promise<unknown>;
  /**
   * Rejects settings that would have no effect. Absent if only a host can determine that.
   * @throws {@link WizardError} `plan-refused` if there is such a setting.
   */
  checkSettings?(dir: string): Promise<void>;
  /**
   * Refuses a new cluster on an etcd that does not enforce permissions. Absent if only a host knows the version.
   * @throws {@link WizardError} `plan-refused`
   */
  checkNewCluster?(session: Session): Promise<void>;
  /** How Quorate can start members: as processes on this machine, over SSH, or not at all. */
  readonly control: 'processes' | 'ssh' | 'none';
  /** Whether members can be restarted with a new CA even if no client can connect to them. */
  readonly restartsBlindly: boolean;
  /** Packs the members' certificates in DIR into the file that is delivered to them. */
  updateBundle?(dir: string): Promise<void>;
  /** Fails with `not-local` unless the members run on this machine. */
  requireLocal(): void;
  /**
   * Fails with a usage error if another tool runs the members.
   * @param action - Completes the message "Quorate can't …", such as `replace their CA`.
   */
  requireOwnMembers(action: string): void;
  /**
   * Runs a command that can change the cluster, unless DIR is an outdated copy.
   * @throws {@link WizardError} `stale-dir` if DIR is outdated, or `host-unfit` if the hosts trust another CA.
   */
  guard<Result>(options: GuardOptions, run: () => Promise<Result>): Promise<Result>;
  manager(dir: string): Promise<Manager>;
  pendingChanges(dir: string): Promise<readonly PendingChange[]>;
  /** Whether a member runs with other settings than the plan's. Only for local members. */
  runsOtherSettings?(dir: string): Promise<boolean>;
  /** Starts the process that ends grants on etcd, unless it runs. Only for local members that Quorate has started. */
  startEndDateProcess?(dir: string): Promise<void>;
  /** Asks for confirmation to change these members now, unless the command implies it. */
  confirmChange(session: Pick<Session, 'confirm'>, members: readonly string[]): Promise<boolean>;
  /** Says where the user has to copy a new revocation list. */
  describeCrlCopies(dir: string, members: readonly string[]): Promise<readonly string[]>;
  openRollout(session: Session, request: RolloutRequest): Promise<RolloutDriver>;
  /** Opens the hosts that keep the shared copy of DIR. Absent if the members have no hosts that Quorate reaches. */
  openSharedHosts?(session: Session): Promise<SharedHosts>;
  /**
   * Stores a copy of a shared DIR on those hosts, if they accept it. Call it before a write to the store that depends on
   * what DIR has recorded. Rollouts store the copy themselves.
   */
  storeCopyAhead?(session: Pick<Session, 'dir' | 'signal'>): Promise<void>;
  /** Gives access to the hosts' backups and free space. Undefined unless Quorate has installed the members over SSH. */
  openHostDisks?(session: Session): Promise<HostDisks | undefined>;
  /** The last lines of a member's log. Absent if something else starts the members. */
  readLog?(session: Session, member: Member, lines: number): Promise<string>;
  /** Finds which of these members stay down because their data is gone. Skips hosts whose login would prompt. */
  findLostData?(session: Session, members: readonly Member[]): Promise<readonly MemberFault[]>;
  /** Finds which of these members have Debian's etcd package on their host. Skips hosts whose login would prompt. */
  findEtcdPackages?(session: Session, members: readonly Member[]): Promise<readonly Member[]>;
  /**
   * Reads which etcd these members start with next. Skips hosts whose login would prompt. Absent if Quorate does not
   * start the members.
   */
  readInstalledVersions?(session: Session, members: readonly Member[]): Promise<InstalledVersions>;
  /** The members that are known to have no process, without contacting any member or host. */
  stoppedMembers(dir: string): Promise<readonly string[]>;
  /** The members of the plan that DIR knows to have run. */
  startedMembers(dir: string): Promise<readonly string[]>;
  /** Forgets that members of these names have run, before the names are used again. */
  forgetMembers(dir: string, names: readonly string[]): Promise<void>;
  /** The adopted members that have not been taken over yet. */
  foreignMembers(dir: string): Promise<readonly string[]>;
  /** Why these members do not respond, as far as this machine can tell. */
  diagnose(dir: string, silent: readonly Member[]): Promise<readonly MemberFault[]>;
  /**
   * Checks a member's host and ports before it is added.
   * @throws {@link WizardError} `port-in-use`, `host-failed` or `host-unfit` if the member can't run there.
   */
  prepareMember(session: Session, member: Member, release: ReleaseOptions): Promise<void>;
  /**
   * Stops a member that has left the cluster, if this driver runs its process directly.
   * @returns The path to which its data was moved, if any.
   */
  stopRemoved(session: Session, member: string): Promise<string | undefined>;
  /** Uninstalls a member that has left the cluster. Its data is kept. */
  uninstall(session: Session, member: Member): Promise<void>;
  /** Present if `snapshot restore` can write to the members' data folders directly. */
  readonly inPlace?: InPlaceRestore;

  /** The `cluster.instance` that was deployed; empty for none. */
  deployedInstance?(dir: string): Promise<string | undefined>;
  /** Maps each member's name to the version of etcd or Quorate that its host had when it was last reached. */
  releases?(dir: string): Promise<ReadonlyMap<string, string>>;
  /** Why a member that is known to be stopped has no process, if there is no fault. */
  stopReason?(dir: string, member: string): Promise<{ readonly ended: StopReason; readonly reason: string }>;
}

/** The fields of `cluster` in the plan that can't be changed once it has started. */
export type ClusterIdentity = Readonly<Partial<Record<'name' | 'engine' | 'run' | 'instance', string | undefined>>>;

export type StopReason = 'not-started' | 'stopped' | 'machine-restarted' | 'killed';

/** Where and how the members of a plan run. All paths named `dir` are DIR, absolute. */
export interface Runtime {
  readonly layout: MemberLayout;
  readonly driver: MemberDriver;
  readonly texts: RuntimeTexts;
}

export interface InPlaceRestore {
  folder(member: Member, dir: string): string;
  hasData(dir: string): Promise<boolean>;
  memberHasData(member: Member, dir: string): Promise<boolean>;
  /** Fails with `files-refused` if a member's data folder is not empty. */
  requireEmpty(dir: string): Promise<void>;
  /**
   * Records the plan's addresses for the members, because a restored cluster uses those instead of its previous ones.
   */
  recordAddresses(dir: string): Promise<void>;
}
