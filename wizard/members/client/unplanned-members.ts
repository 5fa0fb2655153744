// The cluster says who its members are. The plan may be outdated, so it only says where to ask.

import type { MemberInfo } from '#cluster';
import { hostOfUrl, httpsPortOf } from '../../plan/address.ts';
import type { Member } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { matchMembers } from './member-match.ts';
import { hasResponded, type MemberResponse, type RespondingMember, type SurveySite, surveyMembers } from './survey.ts';

/** A member that the cluster lists, and the plan lacks. */
export type UnplannedMember =
  { readonly name: string; readonly member: Member } | { readonly name: string; readonly unreachable: string };

/** One entry for each HTTPS address that the member advertises to clients. */
const advertisedAddresses = ({ name, clientUrls }: MemberInfo): readonly Member[] =>
  clientUrls
    .filter((url) => url.startsWith('https:'))
    .map((url) => new URL(url))
    .map((url) => ({ name, host: hostOfUrl(url), clientPort: httpsPortOf(url), peerPort: 0, addresses: [] }));

/**
 * Asks a listed member at the addresses that it advertises. An address such as localhost may lead to another member, so
 * the ID has to match.
 */
export async function surveyListedMember(site: SurveySite, entry: MemberInfo): Promise<RespondingMember | undefined> {
  const responses = await surveyMembers(site, advertisedAddresses(entry));
  return responses.filter(hasResponded).find(({ status }) => status.header.memberId === entry.id);
}

async function locate(site: SurveySite, entry: MemberInfo): Promise<UnplannedMember> {
  const { name, peerUrls, clientUrls } = entry;
  if (name === '')
    return { name: peerUrls.join(), unreachable: 'the cluster lists this member, but it has not started' };
  const response = await surveyListedMember(site, entry);
  if (response !== undefined) return { name, member: response.member };
  return { name, unreachable: `the plan lacks this member, and its status can't be read at ${clientUrls.join(', ')}` };
}

/**
 * The entries that a request to every member of the plan would miss. A member that responds stands for the ID that it
 * reports, because a replaced member may still run at its successor's address. A silent member stands for its entry.
 * @param ids - The IDs of the members that respond, by their names in the plan.
 */
export function findUnreachedEntries(
  planned: readonly Member[],
  list: readonly MemberInfo[],
  ids: ReadonlyMap<string, MemberInfo['id']>,
): readonly MemberInfo[] {
  const { entries } = matchMembers(planned, list);
  const reached = new Set(planned.map(({ name }) => ids.get(name) ?? entries.get(name)?.id));
  return list.filter(({ id }) => !reached.has(id));
}

/**
 * Merges the lists of all members that respond, because one of them may lag behind. It needs no quorum.
 * @param only - The plan's members to ask. The others may be known to be down.
 * @returns undefined if no member returns its list, or if root's kit can't be used
 */
export async function locateUnplannedMembers(
  site: SurveySite,
  only = site.plan.members,
): Promise<readonly UnplannedMember[] | undefined> {
  const responses = await surveyMembers(site, only, { list: 'serializable' }).catch(
    (error): readonly MemberResponse[] => {
      if (error instanceof WizardError && error.code === 'files-refused') return [];
      throw error;
    },
  );
  const responding = responses.filter(hasResponded);
  const merged = new Map(responding.flatMap(({ list = [] }) => list).map((entry) => [entry.id, entry]));
  if (merged.size === 0) return undefined;
  const ids = new Map(responding.map(({ member, status }) => [member.name, status.header.memberId]));
  return mapConcurrent(findUnreachedEntries(site.plan.members, [...merged.values()], ids), (entry) =>
    locate(site, entry),
  );
}
