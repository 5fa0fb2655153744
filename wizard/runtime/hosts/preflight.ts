// Checks hosts, and the network between them, before anything is changed.

import { join } from 'node:path';
import { restoredFolder } from '../../dir/layout.js';
import { engineFor } from '../../engine/engines.js';
import { WizardError } from '../../errors/errors.js';
import type { Finding } from '../../errors/finding.js';
import { command } from '../../errors/hints.js';
import { canonicalHost, isIpAddress } from '../../plan/address.js';
import {
  certifiedAddresses,
  hasPeerNetwork,
  listenAddress,
  type Member,
  type Plan,
  peerHostOf,
  peerUrl,
  quorumSize,
} from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import type { HostLayout } from '../host-layout.js';
import { type HostFacts, type HostProbe, parseHostProbe } from './facts.js';
import type { Host } from './host.js';

export interface MemberFinding extends Finding {
  readonly member: string;
  /** The field of the plan whose edit has caused it, if that is certain. */
  readonly field?: string;
}

/** The details of the error `host-unfit`. */
export interface PreflightDetails {
  readonly failedChecks?: readonly MemberFinding[];
  /** The members whose data is missing. */
  readonly lost?: readonly string[];
}

export interface HostWithFacts {
  readonly host: Host;
  readonly facts: HostFacts;
}

export async function probeHost(host: Host): Promise<HostProbe> {
  const from = Date.now();
  const text = await host.run('probe_host');
  return parseHostProbe(text, { from, to: Date.now() });
}

/** The data in DIR that will replace a member's, for `checkHost`. */
export async function inspectRestoredData(plan: Plan, dir: string, { name }: Member) {
  return { storageVersion: await engineFor(plan).storageVersion(join(dir, restoredFolder, name)) };
}

function blockedPort(from: Member, to: Member): MemberFinding {
  const client = to.clientPort;
  const peer = to.peerPort;
  const hint = hasPeerNetwork(to)
    ? `on the host of ${to.name}, let the other members reach port ${peer} at ${peerHostOf(to)}; also in a cloud's security group`
    : `open the firewall of each blocked host: firewall-cmd --permanent --add-port={${client},${peer}}/tcp && firewall-cmd --reload, or ufw allow ${client},${peer}/tcp; also in a cloud's security group`;
  return {
    member: from.name,
    what: `it can't connect to port ${peer} of ${to.name} (${peerHostOf(to)}): a firewall blocks it, or there is no route`,
    hint,
  };
}

/** Both engines compare the address from which a peer connects with its certificate. They resolve host names, which is not checked here. */
function checkSource(from: Member, to: Member, source: string | undefined): MemberFinding[] {
  const certified = [...certifiedAddresses(from, 'peer'), listenAddress(from)];
  if (!source || !certified.every(isIpAddress) || certified.map(canonicalHost).includes(canonicalHost(source)))
    return [];
  const hint = `add addresses: [${source}] to ${from.name} in the plan`;
  return [
    {
      member: from.name,
      what: `it connects to ${to.name} from ${source}, an address that is not in its certificate`,
      hint,
    },
  ];
}

/** The hosts of a network check. */
interface Peer {
  readonly host: Pick<Host, 'member' | 'run' | 'inspect'>;
  readonly facts: HostFacts;
}

const listensForPeers = (member: Member, facts: HostFacts): boolean =>
  facts.runs && facts.runsAt?.peer === peerUrl(member) && facts.ports.has(member.peerPort);

/**
 * A refused connection shows a firewall only if one process has listened before and after it.
 * A member that keeps exiting, as without its data, refuses connections between its starts.
 */
async function hasListenedThroughout({ host, facts: before }: Peer): Promise<boolean> {
  if (!listensForPeers(host.member, before)) return false;
  const after = await host.inspect();
  return listensForPeers(host.member, after) && after.invocation === before.invocation;
}

/** @param line the words that `probe_peers` printed for the peer */
async function judgeConnection(from: Member, peer: Peer, line: readonly string[] = []): Promise<MemberFinding[]> {
  const to = peer.host.member;
  const [, , , result, source] = line;
  if (result === 'unresolved')
    return [
      {
        member: from.name,
        what: `it can't resolve ${peerHostOf(to)}`,
        hint: 'add that name to DNS, or to /etc/hosts on each host',
      },
    ];
  const isBlocked = result === 'blocked' || (result === 'refused' && (await hasListenedThroughout(peer)));
  return isBlocked ? [blockedPort(from, to)] : checkSource(from, to, source);
}

/**
 * Lets hosts connect to each other's peer ports. A port on which nothing listens yet refuses the connection, which shows that no firewall
 * drops it.
 * @param hosts those that answer over SSH, and so are not down @param involved only connections from or to these members are tried
 */
export async function checkNetwork(
  hosts: readonly Peer[],
  involved: readonly string[],
): Promise<readonly MemberFinding[]> {
  const found = await mapConcurrent(hosts, async ({ host }) => {
    const from = host.member;
    const peers = hosts.filter(
      (other) => other.host !== host && [from, other.host.member].some(({ name }) => involved.includes(name)),
    );
    if (peers.length === 0) return [];
    const args = peers.flatMap(({ host: { member } }) => [peerHostOf(member), String(member.peerPort)]);
    const lines = (await host.run('probe_peers', args)).split('\n').map((line) => line.split(' '));
    const lineOf = ({ host: { member } }: Peer) => lines.find(([, address]) => address === peerHostOf(member));
    return mapConcurrent(peers, (peer) => judgeConnection(from, peer, lineOf(peer)));
  });
  return found.flat(2);
}

/** @throws WizardError `host-unfit` if there are any */
export function throwFindings(findings: readonly MemberFinding[]): void {
  if (findings.length === 0) return;
  const lines = findings.map(({ member, what }) => `  ${member}: ${what}`);
  const hints = new Set(findings.flatMap(({ hint }) => hint ?? []));
  throw new WizardError('host-unfit', `members can't run on these hosts:\n${lines.join('\n')}`, {
    failedChecks: findings,
    hint: [...hints].join('\n') || undefined,
  });
}

/** Without their data, members could bootstrap a new, empty cluster. */
export function missingDataError({ members }: Plan, layout: HostLayout, lost: readonly Member[]): WizardError {
  const names = lost.map(({ name }) => name);
  const others = members.flatMap(({ name }) => (names.includes(name) ? [] : [name]));
  const hint =
    others.length >= quorumSize(members.length)
      ? `${command('deploy', ...others)}; then ${command('member replace', ...names.slice(0, 1))}`
      : `${command('recover')} continues from a survivor or a backup; for a new, empty cluster: ${command('deploy --remove')}, then ${command('deploy')}`;
  const folders = [...new Set(lost.map(layout.dataFolder))].join(', ');
  return new WizardError('host-unfit', `the data of ${names.join(', ')} is gone: ${folders} is empty there`, {
    lost: names,
    hint: `${hint}\nif a disk is only not mounted, mount it instead`,
  });
}
