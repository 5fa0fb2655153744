import type { Variables } from '#templates';
import type { DirCopyHeader } from '../dir/dir-copy.js';
import type { Session } from '../dir/session.js';
import type { NextStep } from '../errors/hints.js';
import type { ReleaseOptions } from '../packaging/release.js';
import type { Member, Plan } from '../plan/plan.js';
import type { RolloutDriver, RolloutRequest } from './driver.js';
import type { HostDisks } from './host-disks.js';
import type { HostLayout } from './host-layout.js';
import type { RuntimeFile } from './runtime-file.js';

/** Why a member is unavailable. */
export interface MemberFault {
  readonly name: string;
  /** In one line. */
  readonly why: string;
  /** The next step: a command, most of the time. */
  readonly next: string;
  /** The arguments of the command in `next`, unless `recover` repairs this fault. */
  readonly command?: readonly string[];
  /** Whether a restart can't help, because its data is missing or unusable. */
  readonly hasLostData?: boolean;
}

/** What a member's host lacks, as far as DIR knows. */
export interface PendingChange {
  readonly member: string;
  readonly scope: 'certificates' | 'settings';
}

export interface GuardOptions extends Pick<Session, 'dir' | 'signal'> {
  /**
   * `check`: hosts are checked first, and record DIR's generation afterwards. `read`: they are only checked. `deploy`:
   * the command itself deploys over SSH. `none`: it needs no host, or has to work although DIR is outdated.
   */
  readonly hosts: 'check' | 'read' | 'deploy' | 'none';
  readonly replaceCa: boolean;
  readonly warn: (text: string) => void;
  /** The plan after the command; undefined if it is invalid. */
  readonly readPlan: () => Promise<Plan | undefined>;
}

/** The hosts that keep the copy of DIR for the plan's `admins`. */
export interface SharedHosts {
  /** Keeps other administrators from changing the cluster meanwhile. @throws WizardError `busy` */
  withLease<Result>(who: string, work: () => Promise<Result>): Promise<Result>;
  /** For each member whose host answers: the header of its copy, if it has one. */
  readHeaders(): Promise<ReadonlyMap<string, DirCopyHeader | undefined>>;
  /** @returns why that failed on some of these members' hosts */
  storeCopy(copy: Buffer, members: readonly string[]): Promise<readonly Error[]>;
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
  /** How a user who was added while the cluster was down gets into the store. */
  addToStore(reason: string): string;
  /**
   * The command that uploads changed files of DIR to the members; undefined if there is none.
   * @param unmanaged a member that Quorate did not install, which may have no SSH
   */
  deliver(dir: string, unmanaged?: Member): string | undefined;
  /** The suffix of the message `members reload them automatically`. */
  readonly whenUploaded: string;
  /** Warnings about where a Kubernetes control plane can reach the members from. */
  readonly reachability: readonly string[];
  /** The commands that start a new cluster. @param deployOptions select the release */
  firstStart(dir: string, deployOptions: readonly string[]): StartInstructions;
  /** How to hand over the members of an adopted cluster. */
  adoption(dir: string): readonly string[];
  /** How to install and start a member without `quorate deploy`. @param isReplaced whether an earlier member has left its data */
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
  /** The folder on each host in which Quorate renews kubeadm's certificates. With it, `deploy --restore` works too. */
  readonly kubeadmPki?: string;
  /** The files for all members together, whose content follows from the plan. */
  clusterFiles?(): readonly RuntimeFile[];
  /** The next member to add, if its address follows from the plan. Its name is absent if any will do. */
  nextMember?(): { readonly name?: string; readonly address: string };
  /** Further names at which clients reach a member. */
  otherNames?(member: Member): readonly string[];
  /** The member's ETCD_* variables, which both engines read. */
  settings(member: Member, dir: string): Variables;
  /** Its settings file, units or manifest. */
  files(member: Member, dir: string): readonly RuntimeFile[];
  /** The private folders that DIR needs for the members' data, relative to it. */
  dataFolders(): readonly string[];
  /** The member's copy of the revocation list, relative to DIR. */
  crlPath(member: string): string;
  /** @throws WizardError `usage` if the members do not run on hosts */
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
  /** Called before a new DIR is written. @throws WizardError if its files would replace those of an installed cluster */
  requireNoOtherInstallation?(dir: string): Promise<unknown>;
  /** Refuses settings that would have no effect. Absent if only a host can tell. @throws WizardError `plan-refused` */
  checkSettings?(dir: string): Promise<void>;
  /** How Quorate can start members: as processes on this machine, over SSH, or not at all. */
  readonly control: 'processes' | 'ssh' | 'none';
  /** Whether members can be restarted with a new CA even if no client can connect to them. */
  readonly restartsBlindly: boolean;
  /** How long a member may take to become healthy. */
  readonly startTimeoutMs: number;
  /** Packs the members' certificates in DIR into the file that is delivered to them. */
  updateBundle?(dir: string): Promise<void>;
  /** @throws WizardError `not-local` if they do not run on this machine */
  requireLocal(): void;
  /** @param action for the message: `replace their CA` @throws WizardError `usage` if another tool runs the members */
  requireOwnMembers(action: string): void;
  /** Runs a command that can change the cluster, unless DIR is an outdated copy. @throws WizardError `stale-dir`, `host-unfit` */
  guard<Result>(options: GuardOptions, run: () => Promise<Result>): Promise<Result>;
  manager(dir: string): Promise<Manager>;
  pendingChanges(dir: string): Promise<readonly PendingChange[]>;
  /** Asks for confirmation to change these members now, unless the command implies it. */
  confirmChange(session: Pick<Session, 'confirm'>, members: readonly string[]): Promise<boolean>;
  /** Says where the user has to copy a new revocation list. */
  describeCrlCopies(dir: string, members: readonly string[]): Promise<readonly string[]>;
  openRollout(session: Session, request: RolloutRequest): Promise<RolloutDriver>;
  /** Absent if members have no hosts that Quorate reaches. */
  openSharedHosts?(session: Session): Promise<SharedHosts>;
  /** Undefined unless Quorate has installed the members over SSH. */
  openHostDisks?(session: Session): Promise<HostDisks | undefined>;
  /** The last lines of a member's log. Absent if something else starts the members. */
  readLog?(session: Session, member: Member, lines: number): Promise<string>;
  /** Those of these members that stay down because their data is gone. Asks the hosts that need no prompt. */
  findLostData?(session: Session, members: readonly Member[]): Promise<readonly MemberFault[]>;
  /** Those of these members whose hosts have Debian's etcd package. Asks the hosts that need no prompt. */
  findEtcdPackages?(session: Session, members: readonly Member[]): Promise<readonly Member[]>;
  /** The members that are known to have no process, without asking any. */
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
   * @throws WizardError `port-in-use`, `host-failed`, `host-unfit`
   */
  prepareMember(session: Session, member: Member, release: ReleaseOptions): Promise<void>;
  /** Stops a member that has left the cluster, where nothing else does. @returns where its data was moved */
  stopRemoved(session: Session, member: string): Promise<string | undefined>;
  /** Uninstalls a member that has left the cluster. Its data is kept. */
  uninstall(session: Session, member: Member): Promise<void>;
  /** Present if `snapshot restore` can write to the members' data folders directly. */
  readonly inPlace?: InPlaceRestore;

  /** What the cluster was installed as, according to the first of its hosts that responds. */
  installedAs?(session: Session): Promise<ClusterIdentity | undefined>;
  /** The `cluster.instance` that was deployed; empty for none. */
  deployedInstance?(dir: string): Promise<string | undefined>;
  /** By member: the version that its host had when it was last reached. */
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
  /** @throws WizardError `files-refused` */
  requireEmpty(dir: string): Promise<void>;
  /** The restored cluster has the plan's addresses, whatever the previous one had. */
  recordAddresses(dir: string): Promise<void>;
}
