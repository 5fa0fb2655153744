// Finds out which certificates the members of an adopted cluster present. Many guides use one certificate for both
// members and clients, so a user's certificate may also be a member's.

import { createHash } from 'node:crypto';
import { type LedgerEntry, readCertificates } from '#pki';
import { isAdopted } from '../../dir/adoption.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { type Endpoint, tlsHandshake } from '../../members/client/handshake.ts';
import { type Plan, peerEndpoint } from '../../plan/plan.ts';

export interface ObservedPort {
  readonly member: string;
  readonly host: string;
  /** Undefined if the port has presented no certificate. */
  readonly fingerprint: string | undefined;
}

export interface MemberCertificate {
  readonly serial: string;
  readonly members: readonly string[];
  /** False if no member was seen to present the certificate, but it is valid for a member that could not be checked. */
  readonly isObserved: boolean;
}

type Candidate = Pick<LedgerEntry, 'serial' | 'fingerprint' | 'names'>;

async function observePort(member: string, endpoint: Endpoint, signal: AbortSignal): Promise<ObservedPort> {
  const [leaf] = (await tlsHandshake({ endpoint, signal })).chain;
  return { member, host: endpoint.host, fingerprint: leaf && createHash('sha256').update(leaf.raw).digest('hex') };
}

export async function observePorts({ members }: Plan, signal: AbortSignal): Promise<readonly ObservedPort[]> {
  const [clientPorts, peerPorts] = await Promise.all([
    Promise.all(members.map(({ name, host, clientPort }) => observePort(name, { host, port: clientPort }, signal))),
    Promise.all(members.map((member) => observePort(member.name, peerEndpoint(member), signal))),
  ]);
  // A single member does not use its peer port, which often has no TLS.
  return [...clientPorts, ...peerPorts.filter(({ fingerprint }) => members.length > 1 || fingerprint !== undefined)];
}

const isValidFor = ({ names }: Candidate, host: string): boolean =>
  names.includes(host) || names.includes(host.replace(/^[^.]+/, '*'));

/**
 * Finds the members that present a certificate. If none does, it returns the members whose port showed no certificate
 * and could present this one, because a revocation is permanent. Pure.
 */
export function matchPorts(certificate: Candidate, ports: readonly ObservedPort[]): MemberCertificate | undefined {
  const presenting = ports.filter(({ fingerprint }) => fingerprint === certificate.fingerprint);
  const silent = ports.filter(({ fingerprint, host }) => fingerprint === undefined && isValidFor(certificate, host));
  const isObserved = presenting.length > 0;
  const members = [...new Set((isObserved ? presenting : silent).map(({ member }) => member))];
  return members.length === 0 ? undefined : { serial: certificate.serial, members, isObserved };
}

/** Adds wildcard names, which the ledger omits, from the certificate's file. They stay unknown if the file is gone. */
async function withWildcards(entry: LedgerEntry): Promise<Candidate> {
  const [found] = entry.foundAt === undefined ? [] : await readCertificates(entry.foundAt).catch(() => []);
  return { ...entry, names: [...entry.names, ...(found?.otherNames ?? [])] };
}

interface Target {
  readonly plan: Plan;
  readonly dir: string;
  readonly dirState: DirState;
  readonly signal: AbortSignal;
}

/** Returns the certificates among `entries` that the members of an adopted cluster present. */
export async function findMemberCertificates(
  { plan, dirState, signal }: Target,
  entries: readonly LedgerEntry[],
): Promise<readonly MemberCertificate[]> {
  // Quorate's own client certificates are not valid for a server.
  const candidates = entries.filter(({ foundAt, profile }) => foundAt !== undefined || profile !== 'client');
  if (candidates.length === 0 || !(await isAdopted(dirState))) return [];
  const ports = await observePorts(plan, signal);
  return (await Promise.all(candidates.map(withWildcards))).flatMap((entry) => matchPorts(entry, ports) ?? []);
}

export const describeMemberCertificate = ({ serial, members, isObserved }: MemberCertificate): string =>
  isObserved
    ? `the certificate ${serial} is presented by ${members.join(', ')}`
    : `the certificate ${serial} may be presented by ${members.join(', ')}, which could not be checked`;

export const withoutMemberCertificates = (
  entries: readonly LedgerEntry[],
  ofMembers: readonly MemberCertificate[],
): readonly LedgerEntry[] => entries.filter((entry) => !ofMembers.some(({ serial }) => serial === entry.serial));
