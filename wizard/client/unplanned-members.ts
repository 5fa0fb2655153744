// The cluster says who its members are. The plan may be outdated, so it only says where to ask.

import type { MemberInfo } from '#cluster';
import type { Session } from '../dir/session.js';
import { hostOfUrl, httpsPortOf } from '../plan/address.js';
import { clientUrl, type Member, type Plan, peerUrl } from '../plan/plan.js';
import { mapConcurrent, successfulResults } from '../util/concurrent.js';
import { withRootClient } from './client.js';

/** A member that the cluster lists, and the plan lacks. */
export type UnplannedMember =
  { readonly name: string; readonly member: Member } | { readonly name: string; readonly unreachable: string };

export interface MemberQuery extends Pick<Session, 'dir' | 'signal'> {
  readonly plan: Plan;
  /** Leaves out the plan's other members, for example because they are known to be down. */
  readonly only?: readonly Member[];
}

interface MemberView {
  readonly id: MemberInfo['id'] | undefined;
  readonly list: readonly MemberInfo[] | undefined;
}

const timeoutMs = 5_000;

/** Asks one member for its ID and its member list. Neither request needs a quorum. */
async function askMember({ plan, dir, signal }: MemberQuery, member: Member): Promise<MemberView | undefined> {
  const call = { signal, timeoutMs };
  const request = withRootClient({ ...plan, members: [member] }, dir, async (client) => {
    const [[status], [list]] = await Promise.all([
      successfulResults([client.status(clientUrl(member), call)], signal),
      successfulResults([client.memberList({ ...call, serializable: true })], signal),
    ]);
    return { id: status?.header.memberId, list };
  });
  return (await successfulResults([request], signal))[0];
}

/** One entry for each HTTPS address that the member advertises to clients. */
export const advertisedAddresses = ({ name, clientUrls }: MemberInfo): readonly Member[] =>
  clientUrls
    .filter((url) => url.startsWith('https:'))
    .map((url) => new URL(url))
    .map((url) => ({ name, host: hostOfUrl(url), clientPort: httpsPortOf(url), peerPort: 0, addresses: [] }));

/** An advertised address such as localhost may lead to another member, so the ID has to match. */
async function locate(query: MemberQuery, entry: MemberInfo): Promise<UnplannedMember> {
  const { id, name, peerUrls, clientUrls } = entry;
  if (name === '')
    return { name: peerUrls.join(), unreachable: 'the cluster lists this member, but it has not started' };
  const addresses = advertisedAddresses(entry);
  const views = await mapConcurrent(addresses, (member) => askMember(query, member));
  const member = addresses.find((_, at) => views[at]?.id === id);
  if (member !== undefined) return { name, member };
  return { name, unreachable: `the plan lacks this member, and it does not respond at ${clientUrls.join(', ')}` };
}

/**
 * Merges the lists of all members that respond, because one of them may lag behind.
 * @returns undefined if no member returns its list
 */
export async function locateUnplannedMembers(query: MemberQuery): Promise<readonly UnplannedMember[] | undefined> {
  const { plan, only = plan.members } = query;
  const views = new Map(await mapConcurrent(only, async (each) => [each.name, await askMember(query, each)] as const));
  const entries = [...views.values()].flatMap((view) => view?.list ?? []);
  if (entries.length === 0) return undefined;
  const isSame = (entry: MemberInfo, member: Member): boolean => {
    const id = views.get(member.name)?.id;
    return id === undefined ? entry.name === member.name || entry.peerUrls.includes(peerUrl(member)) : entry.id === id;
  };
  const distinct = [...new Map(entries.map((entry) => [entry.id, entry])).values()];
  const unplanned = distinct.filter((entry) => !plan.members.some((member) => isSame(entry, member)));
  return mapConcurrent(unplanned, (entry) => locate(query, entry));
}
