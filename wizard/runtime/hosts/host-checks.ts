// Whether a member can run on a host. Pure.

import { flagToEnvName } from '#cluster/settings';
import { engineFor } from '../../engine/engines.js';
import type { Finding } from '../../errors/finding.js';
import { command } from '../../errors/hints.js';
import type { Release } from '../../packaging/release.js';
import { canonicalHost, hostOfUrl, isLoopback, isUnspecified } from '../../plan/address.js';
import {
  effectiveSettings,
  hasPeerNetwork,
  listenAddress,
  type Member,
  type Plan,
  peerHostOf,
  peerListenAddress,
} from '../../plan/plan.js';
import { manualPath } from '../../version.js';
import type { HostLayout } from '../host-layout.js';
import type { HostFacts, HostProbe } from './facts.js';
import type { MemberFinding } from './preflight.js';
import { type HostRequirement, hostRequirements } from './requirements.js';

export interface HostCheckInput {
  readonly plan: Plan;
  readonly layout: HostLayout;
  readonly member: Member;
  readonly facts: HostFacts;
  readonly probe: HostProbe;
  /** Undefined if the host keeps the release that it has. */
  readonly release: Release | undefined;
  /** Whether it is an adopted member that has not been taken over yet. */
  readonly isAdopted: boolean;
  /** The versions that the cluster's members report. */
  readonly versions: readonly string[];
  /** Set if a restore replaces the member's data. */
  readonly restored?: { readonly storageVersion: string } | undefined;
}

const minFreeBytes = 1024 ** 3;
const maxClockErrorMs = 60_000;
/** etcd's recommended 99th percentile for fsync latency. */
const goodSyncMs = 10;

const when = (condition: boolean, what: string, hint?: string): Finding[] => (condition ? [{ what, hint }] : []);

/** What has to be fixed before anything is changed. */
export function checkHost(check: HostCheckInput): readonly Finding[] {
  const { layout, facts, probe, isAdopted } = check;
  const { missingTools, aheadMs, freeBytes } = probe;
  return [
    ...when(
      missingTools.length > 0,
      `these commands are missing: ${missingTools.join(', ')}`,
      `install them; ${manualPath('guide/servers')} lists what a host needs`,
    ),
    ...checkRelease(check),
    ...checkVersion(check),
    ...layout.checkHost(facts),
    ...when(
      Math.abs(aheadMs) > maxClockErrorMs,
      `its clock is ${Math.round(Math.abs(aheadMs) / 1000)} s ${aheadMs > 0 ? 'ahead' : 'behind'}`,
      'timedatectl set-ntp true sets it; certificates and leases depend on it',
    ),
    ...when(freeBytes < minFreeBytes, `only ${(freeBytes / 1024 ** 3).toFixed(1)} GB of disk space are free`),
    ...probe.readOnly.map((path) => ({ what: `${path} is on a read-only file system` })),
    ...checkAddress(check),
    ...(isAdopted ? checkTakeOver(check) : [...checkRequirements(check, 'error'), ...checkData(check)]),
  ];
}

function checkRelease({ facts, probe, release }: HostCheckInput): Finding[] {
  if (release?.archive === undefined || release.id === facts.release?.id) return [];
  const { architecture, requirements = { libraries: [], glibcMinor: 0 } } = release;
  if (architecture !== facts.architecture) {
    const hint = `use a file for ${facts.architecture}; ${command('deploy MEMBER')} changes one host at a time`;
    return [{ what: `its processor is ${facts.architecture}, and the release is for ${architecture}`, hint }];
  }
  const { glibcMinor = Number.POSITIVE_INFINITY, libraries } = probe;
  const missing = libraries.length === 0 ? [] : requirements.libraries.filter((name) => !libraries.includes(name));
  const hint = `${manualPath('guide/servers')} lists what a host needs`;
  return [
    ...when(
      glibcMinor < requirements.glibcMinor,
      `it has glibc 2.${glibcMinor}, and the release needs 2.${requirements.glibcMinor}`,
      hint,
    ),
    ...when(missing.length > 0, `these libraries are missing: ${missing.join(', ')}`, `install them; ${hint}`),
    ...probe.readOnlyForRelease.map((path) => ({
      what: `${path} is on a read-only file system`,
      hint: 'use run: static-pod on such hosts',
    })),
  ];
}

/**
 * The change from the version that wrote the member's data; undefined if no data is kept, or the release is unchanged.
 */
function versionChange({ facts, release, isAdopted, versions, restored }: HostCheckInput) {
  if (restored !== undefined) return undefined;
  const foreign = isAdopted ? facts.foreign?.version : undefined;
  const present = foreign ?? (facts.data.length > 0 ? facts.release?.version : undefined);
  if (release === undefined || present === undefined || present === release.version) return undefined;
  // An image whose tag is not a version can't be checked.
  return present === '' && release.archive === undefined
    ? undefined
    : { from: present, to: release.version, running: versions };
}

/** Leaves out the settings that the host already has with this version, so that they block no restart or recovery. */
function settingsToCheck(check: HostCheckInput): readonly string[] {
  const names = Object.keys(effectiveSettings(check.plan, check.member));
  if (versionChange(check) !== undefined) return names;
  return names.filter((name) => !check.facts.settings.has(flagToEnvName(name)));
}

function checkVersion(check: HostCheckInput): readonly Finding[] {
  const { plan, facts, release, isAdopted, restored } = check;
  const engine = engineFor(plan);
  const version = (release ?? facts.release)?.version ?? (isAdopted ? facts.foreign?.version : undefined);
  if (version === undefined) return [{ what: `it has no ${engine.command[0]}`, hint: engine.installHint }];
  const change = versionChange(check);
  return [
    ...engine.checkVersion(version),
    ...engine.findIgnoredSettings(settingsToCheck(check), version),
    ...(change === undefined ? [] : engine.checkUpgrade(change)),
    ...(restored === undefined ? [] : engine.checkRestoredData(restored.storageVersion, version)),
  ];
}

type Advice = Pick<MemberFinding, 'hint' | 'field'>;

/** A member that runs there shows that `ssh` still leads to the server that it was to leave. */
function foreignAddressAdvice({ member, facts: { runs, runsAt } }: HostCheckInput): Advice {
  const { name, host, ssh } = member;
  const ofNat = `if ${host} is translated to it (NAT), set listen of ${name} in the plan to one of these`;
  const before = runs && runsAt !== undefined ? hostOfUrl(new URL(runsAt.client)) : host;
  if (ssh === undefined || canonicalHost(before) === canonicalHost(host)) return { hint: ofNat };
  const move = command('member replace', name, hasPeerNetwork(member) ? `${host},${peerHostOf(member)}` : host);
  const hint = `ssh of ${name} (${ssh}) still leads to the host on which it runs. To move it to another server, set host back to ${before}, and run ${move}\n${ofNat}`;
  return { hint, field: 'host' };
}

/** Whether its host has the addresses that it listens on. */
export function checkAddress(check: HostCheckInput): Finding[] {
  const { member, probe } = check;
  const { addresses } = probe;
  const own = addresses.filter((each) => !isLoopback(each) && !each.startsWith('fe80'));
  const checkOne = (address: string, advice: Advice): Finding[] => {
    const isUsable =
      addresses.length === 0 ||
      isUnspecified(address) ||
      isLoopback(address) ||
      addresses.map(canonicalHost).includes(canonicalHost(address));
    return isUsable
      ? []
      : [{ what: `${address} is not an address of its host, which has ${own.join(', ')}`, ...advice }];
  };
  const peerHint = `set peerHost of ${member.name} in the plan to one of these, or add that address to its host`;
  return [
    ...checkOne(listenAddress(member), foreignAddressAdvice(check)),
    ...(hasPeerNetwork(member) ? checkOne(peerListenAddress(member), { hint: peerHint }) : []),
  ];
}

/** A member never takes over data that is not its own, and never leaves its data behind. */
function checkData({
  plan: { cluster },
  layout,
  member,
  facts,
  probe: { dataLink },
}: HostCheckInput): Omit<MemberFinding, 'member'>[] {
  const { data, settings, runs } = facts;
  const folder = layout.dataFolder(member);
  if (dataLink !== undefined)
    return [{ what: `${folder} is a symbolic link to ${dataLink}`, hint: 'set dataDir in the plan to its target' }];
  const [name, token, used = folder] = ['ETCD_NAME', 'ETCD_INITIAL_CLUSTER_TOKEN', 'ETCD_DATA_DIR'].map((key) =>
    settings.get(key),
  );
  const isOwn = name === member.name && token === cluster.name;
  if (isOwn && used !== folder && (runs || (facts.wasStarted && data.length === 0))) {
    const hint = `one member at a time: stop it, move the content of ${used} to ${folder}, and run ${command('deploy', member.name)}`;
    return [{ what: `its data is in ${used}, and the plan says ${folder}`, hint, field: 'dataDir' }];
  }
  const owner = name === undefined ? 'another installation' : `member ${name} of cluster ${token}`;
  return when(
    data.length > 0 && !isOwn,
    `${folder} has data of ${owner}`,
    `if it is no longer needed: move ${folder} away on that host`,
  );
}

const checkRequirements = (
  { member, layout, probe }: HostCheckInput,
  severity: HostRequirement['severity'],
): Finding[] =>
  hostRequirements(member, layout)
    .filter((each) => each.severity === severity && probe.lines.has(each.fact))
    .map(({ what, hint }) => ({ what, hint }));

function checkTakeOver({ layout, member, facts, release }: HostCheckInput): Finding[] {
  if (facts.foreign === undefined) {
    const hint = `its unit must be named ${layout.service}.service and start etcd directly; otherwise use the plan without quorate deploy`;
    return [{ what: 'no etcd runs there that could be taken over', hint }];
  }
  const { data, isElsewhere, hasLogElsewhere, version } = facts.foreign;
  if (hasLogElsewhere) {
    const hint = `on that host: stop etcd, move the log to ${data}/member/wal, and start etcd without --wal-dir`;
    return [{ what: 'its write-ahead log is in a separate folder (--wal-dir)', hint }];
  }
  if (isElsewhere) {
    const what = `its data is on a separate disk, in ${data}, and the plan says ${layout.dataFolder(member)}`;
    return [{ what, hint: `set dataDir: ${data} in the plan` }];
  }
  const installed = facts.release?.version;
  return when(
    release === undefined && version !== undefined && version !== installed,
    `etcd ${version} runs there, but the one in PATH is ${installed ?? 'missing'}`,
    `add --etcd FILE to install it: an archive of etcd ${version}`,
  );
}

/** Preflight warnings. Those that don't name a member are identical for all hosts. */
export function hostWarnings(check: HostCheckInput): readonly string[] {
  const { plan, member, facts, probe, release, isAdopted } = check;
  const engine = engineFor(plan);
  const { syncMs = 0 } = probe;
  const change = versionChange(check);
  const own = [
    ...when(
      syncMs > goodSyncMs,
      `its disk takes ${syncMs.toFixed(0)} ms for a durable write: each write to the store takes at least that long`,
    ),
    ...(isAdopted ? [] : checkRequirements(check, 'warning')),
  ];
  const version = (release ?? facts.release)?.version ?? '';
  const ofVersion = [
    ...engine.versionWarnings(version),
    ...engine.findIgnoredSettings(Object.keys(effectiveSettings(plan, member)), version),
  ];
  return [
    ...own.map(({ what }) => `${member.name}: ${what}`),
    ...ofVersion.map(({ what, hint }) => `${what}; ${hint}`),
    ...(change === undefined ? [] : engine.upgradeWarnings(change)),
  ];
}
