// What a member needs of its host. `deploy` and the installers compare this list with the host script's report.

import { requiredDiskBytes } from '#cluster/settings';
import { directiveValues } from '#templates';
import { canonicalHost, isLoopback, isUnspecified } from '../../../plan/address.ts';
import {
  effectiveDirectives,
  effectiveSettings,
  hasPeerNetwork,
  listenAddress,
  type Member,
  metricsPort,
  peerListenAddress,
} from '../../../plan/plan.ts';
import { accountField, formatAccount, serviceAccount } from '../../../plan/service-account.ts';
import { command } from '../../../util/errors/hints.ts';
import { manualPath } from '../../../version.ts';
import type { Release } from '../../packaging/release.ts';
import { describePurge, isDeletedByPurge, purgeHint } from '../debian-package.ts';
import { otherAccountHint } from '../hints.ts';
import type { HostLayout } from '../host-layout.ts';
import { isEarly, type Stage } from '../stage.ts';
import {
  among,
  atLeast,
  below,
  equals,
  type HostRequirement,
  has,
  not,
  onlyIf,
  refuseIf,
  startsWith,
  warnIf,
} from './conditions.ts';
import { libraryRequirements } from './libraries.ts';
import { noOlderNode, type ReleaseUse, reportKeys } from './node-requirements.ts';
import { runRequirements } from './run-requirements.ts';
import { flawedEtcdRequirements, type VersionGoal, versionRequirements } from './version-requirements.ts';

export interface HostGoal extends VersionGoal {
  readonly layout: HostLayout;
  /** The release for the portal and upkeep, if the host gets one. */
  readonly tools?: Release | undefined;
  /** Whether it is an adopted member that has not been taken over yet. The etcd on its host is then expected. */
  readonly isAdopted?: boolean;
  /** Set for an installer, which can't ask the user whether a new cluster may have a flaw. */
  readonly stage?: Stage;
  /** Set over SSH if DIR has deployed no member yet. */
  readonly isFirstDeployment?: boolean;
  /** Set over SSH. Installers are also for hosts without a repository, and install no packages. */
  readonly installsPackages?: boolean;
  /** A hint to show if the host lacks the member's address because `ssh` still leads to the member's old server. */
  readonly moveHint?: string | undefined;
  /** Says where a page of the manual is, for hints. The default is its path on this machine. */
  readonly locatePage?: (page: string) => string;
}

const kilobytesPerGigabyte = 1024 ** 2;
const maxClockErrorSeconds = 60;
/** etcd's recommended 99th percentile for fsync latency. */
const goodSyncMicroseconds = 10_000;
/** The entries by which a data folder of etcd, or of the included store, is recognized. */
const storeDataNames = ['member', 'store'];

const manualHint = ({ locatePage = manualPath }: HostGoal): string =>
  `${locatePage('guide/servers')} lists what a host needs`;

const withoutToolsHint =
  'to do without that release, add --set upkeep.onHosts=false to init or apply, and put no portal on this host';

const machineRequirements = (goal: HostGoal): HostRequirement[] => [
  refuseIf([has('missing')], 'these commands are missing: {missing}', `install them; ${manualHint(goal)}`),
  ...['ahead', 'behind'].map((direction) =>
    refuseIf(
      atLeast(direction, maxClockErrorSeconds + 1),
      `its clock is {${direction}} s ${direction}`,
      'timedatectl set-ntp true sets it; certificates and leases depend on it',
    ),
  ),
  refuseIf(
    [below('free', kilobytesPerGigabyte)],
    `only {free/${kilobytesPerGigabyte}} GB of disk space are free`,
    'free 1 GB on the disk of its data folder',
  ),
  refuseIf([has('read-only')], '{read-only} is on a read-only file system', 'mount it read-write'),
  warnIf(
    atLeast('sync', goodSyncMicroseconds + 1),
    'its disk takes {sync/1000} ms for a durable write: each write to the store takes at least that long',
  ),
];

/**
 * Warns if the disk is too small for a full store. It applies only to a new member, because the report does not say how
 * much space existing data takes.
 */
function spaceForQuota({ plan, member }: HostGoal): HostRequirement[] {
  const bytes = requiredDiskBytes(Number(effectiveSettings(plan, member)['quota-backend-bytes'] ?? 0));
  if (plan.cluster.engine !== 'included' || bytes === undefined) return [];
  const kilobytes = Math.ceil(bytes / 1024);
  const needed = (kilobytes / kilobytesPerGigabyte).toFixed(1);
  return [
    warnIf(
      [not(has('data')), below('free', kilobytes)],
      `{free/${kilobytesPerGigabyte}} GB of disk space are free, and a full store needs ${needed} GB; add space, or lower quota-backend-bytes`,
    ),
  ];
}

function releaseRequirements(goal: HostGoal, use: ReleaseUse, release: Release | undefined): HostRequirement[] {
  if (release?.archive === undefined) return [];
  const { id, architecture = '', requirements = { libraries: [], glibcMinor: 0 } } = release;
  const subject = use === 'tools' ? 'the release for backups and the portal' : 'the release';
  const glibc = `2.${requirements.glibcMinor}`;
  const fitsProcessor = equals('architecture', architecture);
  const ofProcessor = refuseIf(
    [not(fitsProcessor)],
    `its processor is {architecture}, and ${subject} is for ${architecture}`,
    `write installers with --arch {architecture}, or use a file for {architecture} with --etcd or --program; ${command('deploy MEMBER')} changes one host at a time`,
  );
  const systemHint = use === 'tools' ? `${withoutToolsHint}; ${manualHint(goal)}` : manualHint(goal);
  const ofSystem = [
    refuseIf([below('libc', glibc)], `it has glibc {libc}, and ${subject} needs ${glibc}`, systemHint),
    ...requirements.libraries.flatMap((name) => libraryRequirements(name, goal.installsPackages === true)),
    refuseIf(
      [has('read-only-release')],
      '{read-only-release} is on a read-only file system',
      'use run: static-pod on such hosts',
    ),
    refuseIf(
      [has('noexec')],
      `{noexec} is mounted noexec, so ${subject} can't run from it`,
      'on that host: mount -o remount,exec {noexec}; also remove noexec from its line in /etc/fstab',
    ),
  ];
  return onlyIf(
    [not(startsWith(reportKeys[use].id, id)), not(equals('keeps', use))],
    [ofProcessor, ...onlyIf([fitsProcessor], ofSystem)],
  );
}

function ownAddress(address: string, hint: string): HostRequirement[] {
  if (isUnspecified(address) || isLoopback(address)) return [];
  const isAbsent = [has('address'), not(equals('address', canonicalHost(address)))];
  return [refuseIf(isAbsent, `${address} is not an address of its host, which has {address}`, hint)];
}

/** Requires the host to have the addresses that the member listens on. */
export function addressRequirements({ member, moveHint }: Pick<HostGoal, 'member' | 'moveHint'>): HostRequirement[] {
  const natHint = `if ${member.host} is translated to it (NAT), set listen of ${member.name} in the plan to one of these`;
  const peerHint = `set peerHost of ${member.name} in the plan to one of these, or add that address to its host`;
  const forClients = ownAddress(listenAddress(member), natHint).map((each) =>
    moveHint === undefined ? each : { ...each, hint: `${moveHint}\n${natHint}`, field: 'host' },
  );
  return [...forClients, ...(hasPeerNetwork(member) ? ownAddress(peerListenAddress(member), peerHint) : [])];
}

const freePorts = (member: Member): HostRequirement[] =>
  [member.clientPort, member.peerPort, metricsPort(member)].map((port) =>
    refuseIf(
      [equals('other-port', port)],
      `port ${port} is in use by another program`,
      'stop that program, or choose other ports in the plan',
    ),
  );

/**
 * Checks for an existing service with the member's name. The member would replace it, and its clients would then find
 * an empty store.
 */
function noOtherStore({ service }: HostLayout): HostRequirement[] {
  const ways = (keep: string, replace: string): string =>
    [
      `to keep its keys and clients: ${keep}${command('adopt')}`,
      'to run beside it: set cluster.instance and other ports in the plan',
      `to replace it with an empty store: first ${replace} on that host`,
    ].join('; ');
  const hint = ways('', `run systemctl stop ${service}, and move its data folder away`);
  const stopped = `another etcd is installed there as ${service}.service, and is stopped`;
  const runs = `another etcd runs there as ${service}.service`;
  return [
    refuseIf([equals('other-store', 'used')], `${runs}, and keys have been written to it`, hint),
    refuseIf([equals('other-store', 'unknown')], `${runs}, and it may have keys`, hint),
    refuseIf(
      [equals('other-store', 'stopped-used')],
      `${stopped}; keys have been written to its data in {other-data}`,
      ways('start it, and run ', 'move {other-data} away'),
    ),
    refuseIf(
      [equals('other-store', 'stopped-unknown')],
      `${stopped}; it may have keys, since its unit does not show where its data is`,
      ways('start it, and run ', 'move its unit file away, and run systemctl daemon-reload'),
    ),
    // An empty store is only a warning, because Debian starts one when its etcd package is installed.
    warnIf([equals('other-store', 'empty')], `${runs}, without keys: it will be stopped, and its data is kept`),
    warnIf(
      [equals('other-store', 'stopped')],
      `the member replaces a stopped ${service}.service, which has no keys; that unit and its data are kept`,
    ),
  ];
}

/**
 * Requires that no unit in the plan's `Conflicts=` is running, because systemd would stop it when the member starts.
 * Published example units often list etcd.service there.
 */
function noRunningConflict({ plan, layout, member }: HostGoal): HostRequirement[] {
  return directiveValues(effectiveDirectives(plan, member).Unit?.Conflicts)
    .flatMap((value) => value.split(/\s+/))
    .filter((unit) => unit !== `${layout.service}.service`)
    .map((unit) =>
      refuseIf(
        [equals('running-unit', unit)],
        `${unit} runs there, and Conflicts in the plan would stop it`,
        `remove it from Conflicts, or first run systemctl stop ${unit} on that host`,
      ),
    );
}

/**
 * Requires that the member neither takes over another installation's data, nor leaves its own data in an old folder.
 */
function dataRequirements({ plan, layout, member }: HostGoal): HostRequirement[] {
  const folder = layout.dataFolder(member);
  const hasName = equals('ETCD_NAME', member.name);
  const isInCluster = equals('ETCD_INITIAL_CLUSTER_TOKEN', plan.cluster.name);
  const moved = {
    ...refuseIf(
      [hasName, isInCluster, has('ETCD_DATA_DIR'), not(equals('ETCD_DATA_DIR', folder))],
      `its data is in {ETCD_DATA_DIR}, and the plan says ${folder}`,
      `one member at a time: stop it, move the content of {ETCD_DATA_DIR} to ${folder}, and run ${command('deploy', member.name)} or its installer`,
    ),
    field: 'dataDir',
  };
  // Matches the states `active` and `activating`.
  const runs = startsWith('state', 'activ');
  const ofOtherMember = `${folder} has data of member {ETCD_NAME} of cluster {ETCD_INITIAL_CLUSTER_TOKEN}`;
  const hint = `if it is no longer needed: move ${folder} away on that host`;
  const hasStoreData = among('data', storeDataNames);
  const subfolder = `members.${member.name}.dataDir=${folder}/${layout.service}`;
  const ofUnknownOrigin = [
    refuseIf([hasStoreData], `${folder} has data of another installation: {data}`, hint),
    refuseIf(
      [not(hasStoreData)],
      `${folder} has other files, and the member needs a folder of its own: {data}`,
      `use a subfolder: ${command('apply --set', subfolder)}; then run ${command('deploy')}, or write the installer again`,
    ),
  ];
  const ofContent = [
    ...onlyIf([runs], [moved]),
    ...onlyIf([not(runs), has('started'), not(has('data'))], [moved]),
    ...onlyIf([has('data'), not(has('ETCD_NAME'))], ofUnknownOrigin),
    refuseIf([has('data'), has('ETCD_NAME'), not(hasName)], ofOtherMember, hint),
    refuseIf([has('data'), hasName, not(isInCluster)], ofOtherMember, hint),
  ];
  return [
    refuseIf(
      [has('data-link')],
      `${folder} is a symbolic link to {data-link}`,
      'set dataDir in the plan to its target',
    ),
    ...onlyIf([not(has('data-link'))], ofContent),
  ];
}

function sameAccount({ plan }: HostGoal): HostRequirement {
  const planned = formatAccount(serviceAccount(plan));
  const differs = [has('data'), has('account'), not(equals('account', planned))];
  const what = `it was installed with the account {account}, which can't be changed to ${planned}`;
  return { ...refuseIf(differs, what, otherAccountHint(plan)), field: accountField };
}

/** A new cluster does not default to a folder that a purge would delete. An existing one can't be moved this easily. */
function purgeRequirements({ plan, layout, member, stage, isFirstDeployment }: HostGoal): HostRequirement[] {
  const folder = layout.dataFolder(member);
  const losesUser = layout.account?.user === 'etcd';
  if (!isDeletedByPurge(folder) && !losesUser) return [];
  const what = describePurge(isDeletedByPurge(folder) ? `the member's data in ${folder}` : "the member's user etcd");
  const hasPackage = equals('package', 'etcd-server');
  const warning = warnIf([hasPackage], `${what}; ${purgeHint}`);
  const isDefault = isDeletedByPurge(folder) && (member.dataDir ?? plan.cluster.dataDir) === undefined;
  if (!isDefault || !((stage && isEarly(stage)) || isFirstDeployment)) return [warning];
  const hint = `set cluster.dataDir (--data-dir) to another folder, such as /var/lib/etcd-data, or purge the package first. To accept the risk, set it to ${folder}`;
  return [refuseIf([hasPackage, not(has('data'))], what, hint), ...onlyIf([has('data')], [warning])];
}

export function hostRequirements(goal: HostGoal): readonly HostRequirement[] {
  const { layout, member, release, isAdopted = false } = goal;
  return [
    ...machineRequirements(goal),
    ...spaceForQuota(goal),
    ...releaseRequirements(goal, 'release', release),
    ...releaseRequirements(goal, 'tools', goal.tools),
    ...noOlderNode('release', release),
    ...noOlderNode('tools', goal.tools),
    ...versionRequirements(goal),
    ...(goal.stage && isEarly(goal.stage) && release === undefined ? flawedEtcdRequirements(goal.plan) : []),
    ...runRequirements(layout, goal.locatePage),
    sameAccount(goal),
    ...purgeRequirements(goal),
    ...noRunningConflict(goal),
    ...addressRequirements(goal),
    ...(isAdopted ? [] : [...noOtherStore(layout), ...dataRequirements(goal), ...freePorts(member)]),
  ];
}
