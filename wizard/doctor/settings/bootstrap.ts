// Compares the members of several files. New members derive the cluster's id from `--initial-cluster` and its token,
// and connect to the URLs in that list, so all of them need the same values.

import { canonicalHost } from '../../plan/address.ts';
import { type DoctorFinding, doctorErrorFinding } from '../finding.ts';
import { type ConfiguredMember, initialCluster } from './member.ts';
import { isResolved } from './values.ts';

interface Founder {
  readonly where: string;
  readonly name: string;
  readonly token: string;
  /** `NAME=URL`, normalized. */
  readonly entries: readonly string[];
  /** `HOST:PORT` of all entries. */
  readonly addresses: readonly string[];
}

/** Omits a member that joins an existing cluster, whose list may be newer, and one whose values are not all known. */
function asFounder(member: ConfiguredMember): Founder[] {
  const { where, settings, gaps } = member;
  const name = settings.get('name') ?? 'default';
  const token = settings.get('initial-cluster-token') ?? 'etcd-cluster';
  const isKnown = gaps.length === 0 && [name, token, settings.get('initial-cluster') ?? ''].every(isResolved);
  if (!isKnown || (settings.get('initial-cluster-state') ?? 'new') !== 'new') return [];
  const listed = initialCluster(member).map(({ name, url }) => {
    const address = `${canonicalHost(url.host)}:${url.port}`;
    return { address, entry: `${name}=${url.scheme}://${address}` };
  });
  const addresses = listed.map(({ address }) => address);
  return [{ where, name, token, entries: listed.map(({ entry }) => entry), addresses }];
}

const shareAddress = (a: Founder, b: Founder): boolean => a.addresses.some((each) => b.addresses.includes(each));

function describeDifference(own: Founder, other: Founder): string | undefined {
  const only = (a: Founder, b: Founder): string[] => {
    const entries = a.entries.filter((entry) => !b.entries.includes(entry));
    return entries.length === 0 ? [] : [`only ${a.name} has ${entries.join(',')}`];
  };
  const differences = [...only(own, other), ...only(other, own)];
  if (differences.length > 0) return `--initial-cluster: ${differences.join('; ')}`;
  return own.token === other.token ? undefined : '--initial-cluster-token';
}

/** Members count as one cluster if their lists have an address in common. */
export function bootstrapFindings(members: readonly ConfiguredMember[]): DoctorFinding[] {
  const founders = members.flatMap(asFounder);
  return founders.flatMap((own) => {
    const cluster = founders.filter((other) => shareAddress(own, other));
    // A name that occurs twice means alternatives, such as the files of two environments.
    if (new Set(cluster.map(({ name }) => name)).size < cluster.length) return [];
    const [first = own] = cluster;
    const difference = describeDifference(own, first);
    if (difference === undefined) return [];
    return doctorErrorFinding('members-disagree', own.where, `${own.name} and ${first.name} disagree on ${difference}`);
  });
}
