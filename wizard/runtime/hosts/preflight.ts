import type { Finding } from '../../finding.js';
import type { Program } from '../../packaging/release.js';
import type { Member, Plan } from '../../plan/plan.js';
import { unitName } from '../member-settings.js';
import type { Facts } from './facts.js';

// Whether a member can run on a host. Pure.

const systemdMin = 247;
const freeBytesMin = 1024 ** 3;
const aheadMsMax = 60_000;
/** etcd's advice for the 99th percentile of a write that waits for the disk. */
const syncMsGood = 10;

const gibibytes = (bytes: number): string => `${(bytes / 1024 ** 3).toFixed(1)} GB`;

/** What has to be changed on the host before anything is. */
export function hostFindings(
  plan: Plan,
  member: Member,
  facts: Facts,
  program: Pick<Program, 'version' | 'architecture'> | undefined,
  isAdopted = false,
): readonly Finding[] {
  const { aheadMs, freeBytes, architecture } = facts;
  const findings: Finding[] = [];
  if (program !== undefined && program.architecture !== architecture) {
    const what = `its processor is ${architecture}, and the program is for ${program.architecture}`;
    findings.push({ what, hint: `run quorate deploy ${member.name} on a machine with ${architecture}` });
  }
  const running = isAdopted ? facts.foreign?.version : undefined;
  const present = running === undefined ? facts : { ...facts, etcd: running, data: ['member'] };
  findings.push(...(plan.cluster.run === 'static-pod' ? podFindings(facts) : unitFindings(plan, present, program)));
  if (Math.abs(aheadMs) > aheadMsMax) {
    const what = `its clock is ${Math.round(Math.abs(aheadMs) / 1000)} s ${aheadMs > 0 ? 'ahead' : 'behind'}`;
    findings.push({ what, hint: 'timedatectl set-ntp true sets it; certificates and leases depend on it' });
  }
  if (freeBytes < freeBytesMin) findings.push({ what: `only ${gibibytes(freeBytes)} of disk space are free` });
  if (isAdopted) return [...findings, ...takeOverFindings(facts, program !== undefined)];
  const stranger = strangersData(plan, member, facts);
  if (stranger !== undefined) findings.push(stranger);
  if (!facts.runs) {
    const used = [member.clientPort, member.peerPort].filter((port) => facts.ports.has(port));
    for (const port of used) findings.push({ what: `port ${port} is in use by another program` });
  }
  return findings;
}

/** Why a member can't be taken over on its host. */
function takeOverFindings({ foreign, etcd }: Facts, brings: boolean): readonly Finding[] {
  if (foreign === undefined) {
    const hint =
      'its unit has to be etcd.service, and start etcd itself; the plan can be used without quorate deploy as well';
    return [{ what: 'no etcd runs there that could be taken over', hint }];
  }
  const { data, isElsewhere, hasLogElsewhere, version } = foreign;
  if (hasLogElsewhere) {
    const hint = `on that host: stop etcd, move the log to ${data}/member/wal, and start etcd without --wal-dir`;
    return [{ what: 'its write-ahead log is in a folder of its own (--wal-dir)', hint }];
  }
  if (isElsewhere) {
    const hint = `on that host: mkdir -p /var/lib/etcd; echo '${data} /var/lib/etcd none bind 0 0' >>/etc/fstab; mount /var/lib/etcd`;
    return [{ what: `its data is on a disk of its own, in ${data}, and belongs to /var/lib/etcd`, hint }];
  }
  if (brings || version === undefined || version === etcd) return [];
  const hint = `quorate deploy --etcd FILE brings it: an archive of etcd ${version}`;
  return [{ what: `etcd ${version} runs there, but the one in PATH is ${etcd ?? 'missing'}`, hint }];
}

function podFindings({ kubelet }: Facts): readonly Finding[] {
  const hint = 'docs/kubernetes.md has a configuration with which it runs without an API server';
  return kubelet ? [] : [{ what: 'no kubelet runs there', hint }];
}

function unitFindings(
  { cluster }: Plan,
  facts: Facts,
  program: Pick<Program, 'version'> | undefined,
): readonly Finding[] {
  const { systemd } = facts;
  const ofEtcd = cluster.engine === 'etcd' ? etcdFindings(facts, program?.version) : [];
  if (systemd === undefined)
    return [...ofEtcd, { what: 'it has no systemd', hint: 'use a host with systemd, or run: static-pod' }];
  return systemd < systemdMin ? [...ofEtcd, { what: `its systemd ${systemd} is older than ${systemdMin}` }] : ofEtcd;
}

const releaseOf = (version: string): readonly [major: number, minor: number, patch: number] => {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part, 10));
  return [major, minor, patch];
};

/** etcd 3.3 and earlier take any certificate of the CA for a member's. */
function etcdFindings({ etcd: present, data }: Facts, next: string | undefined): readonly Finding[] {
  const version = next ?? present;
  const hint = 'quorate deploy --etcd FILE brings it: an archive from https://github.com/etcd-io/etcd/releases';
  if (version === undefined) return [{ what: 'it has no etcd', hint }];
  const [major, minor] = releaseOf(version);
  if (major < 3 || (major === 3 && minor < 4)) return [{ what: `etcd ${version} is older than 3.4`, hint }];
  return present === undefined || next === undefined || data.length === 0 ? [] : upgradeFindings(present, next);
}

/** The last releases of 3.5 repair what would stop 3.6: https://etcd.io/docs/v3.6/upgrades/upgrade_3_6/ */
const lastBefore36 = 32;

function upgradeFindings(present: string, next: string): readonly Finding[] {
  const [[, from, patch], [, to]] = [releaseOf(present), releaseOf(next)];
  const change = `from etcd ${present} to ${next}`;
  if (to < from) {
    const what = `it can't go back ${change}, which does not read the newer data`;
    return [{ what, hint: 'a snapshot can be restored into a new cluster with the older version' }];
  }
  if (to > from + 1) {
    const what = `it can't be upgraded ${change}: etcd only reads the data of the minor version before`;
    return [{ what, hint: `first upgrade all members to 3.${from + 1}` }];
  }
  if (from === 5 && to === 6 && patch < lastBefore36) {
    const what = `it can't be upgraded ${change}: that needs 3.5.${lastBefore36} or later, which repairs the list of members`;
    return [{ what, hint: `first upgrade all members to 3.5.${lastBefore36} or later` }];
  }
  return [];
}

/** A member never takes over data that is not its own. */
function strangersData({ cluster }: Plan, member: Member, { data, settings }: Facts): Finding | undefined {
  if (data.length === 0) return undefined;
  const folder = `/var/lib/${unitName(cluster.engine)}`;
  const [name, token] = [settings.get('ETCD_NAME'), settings.get('ETCD_INITIAL_CLUSTER_TOKEN')];
  const hint = `if nobody needs it: move ${folder} away on that host`;
  if (name === undefined) return { what: `${folder} has data of another installation`, hint };
  if (name === member.name && token === cluster.name) return undefined;
  return { what: `${folder} has data of member ${name} of cluster ${token}`, hint };
}

/** Whether an etcd runs there that Quorate did not install. */
export const runsForeignEtcd = ({ runs, settings }: Pick<Facts, 'runs' | 'settings'>): boolean =>
  runs && !settings.has('ETCD_NAME');

/** What should be known before anything is changed. */
export function doubtsAbout({ syncMs = 0, runs, settings }: Facts, isAdopted: boolean): readonly string[] {
  const slow = `its disk takes ${syncMs.toFixed(0)} ms for a durable write: each write to the store takes at least that long`;
  // Debian starts one when its package is installed.
  const other = 'another etcd runs there: it will be stopped, and its data is kept';
  return [
    ...(syncMs > syncMsGood ? [slow] : []),
    ...(!isAdopted && runsForeignEtcd({ runs, settings }) ? [other] : []),
  ];
}
