// Checks hosts, and the network between them, before anything is changed.

import { join } from 'node:path';
import { restoredFolder } from '../../../dir/layout.ts';
import { canonicalHost, isIpAddress } from '../../../plan/address.ts';
import {
  certifiedAddresses,
  hasPeerNetwork,
  listenAddress,
  type Member,
  type Plan,
  peerHostOf,
  peerUrl,
  quorumSize,
} from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { command } from '../../../util/errors/hints.ts';
import { engineFor } from '../../engine/engines.ts';
import type { HostLayout } from '../host-layout.ts';
import { type HostFacts, type HostProbe, parseHostProbe } from './facts.ts';
import type { Host } from './host.ts';

export interface MemberFinding extends Finding {
  readonly member: string;
  /** The plan field whose edit caused the finding, if that is certain. */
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

/** Reads the storage version of the restored data that will replace a member's data, for `checkHost`. */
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

/**
 * Checks that a member connects to its peer from an address in its certificate, as both engines require. Certificates
 * with host names are skipped, because the engines resolve those.
 */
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

/** A host that takes part in a network check. */
interface Peer {
  readonly host: Pick<Host, 'member' | 'run' | 'inspect'>;
  readonly facts: HostFacts;
}

const listensForPeers = (member: Member, facts: HostFacts): boolean =>
  facts.runs && facts.runsAt?.peer === peerUrl(member) && facts.ports.has(member.peerPort);

/**
 * Whether the same process listened on the peer port before and after the probe. Only then does a refused connection
 * indicate a firewall: a member that keeps exiting, for example without its data, refuses connections between starts.
 */
async function hasListenedThroughout({ host, facts: before }: Peer): Promise<boolean> {
  if (!listensForPeers(host.member, before)) return false;
  const after = await host.inspect();
  return listensForPeers(host.member, after) && after.invocation === before.invocation;
}

/**
 * Interprets the result of one connection attempt from `from` to `peer`.
 * @param line - The words that `probe_peers` printed for the peer.
 */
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
 * Tests that the hosts can connect to each other's peer ports. This works before the members run: a port on which
 * nothing listens refuses the connection, which shows that no firewall drops it.
 * @param hosts - The hosts that respond over SSH, and so are known to be up.
 * @param involved - The names of the members from or to which connections are tested.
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

/** Throws one `host-unfit` error that lists all findings, if there are any. */
export function throwFindings(findings: readonly MemberFinding[]): void {
  if (findings.length === 0) return;
  const lines = findings.map(({ member, what }) => `  ${member}: ${what}`);
  const hints = new Set(findings.flatMap(({ hint }) => hint ?? []));
  throw new WizardError('host-unfit', `members can't run on these hosts:\n${lines.join('\n')}`, {
    failedChecks: findings,
    hint: [...hints].join('\n') || undefined,
  });
}

/**
 * Creates the error for members whose data is gone. They must not start, because they could bootstrap an empty cluster.
 */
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
