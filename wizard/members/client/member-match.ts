// Decides which entry of the cluster's member list belongs to which member of the plan.

import type { MemberInfo } from '#cluster';
import { type Member, peerUrl } from '../../plan/plan.ts';

/**
 * Finds a member's entry. The name decides, because it is stored with the data, while addresses can be moved or
 * swapped. The peer address decides only where the name can't: a member is listed without one until it has started, and
 * etcd does not require names to be unique.
 */
export function findEntry<Entry extends { readonly name: string }>(
  list: readonly Entry[],
  name: string,
  isAtAddress: (entry: Entry) => boolean,
): Entry | undefined {
  const named = list.filter((entry) => entry.name === name);
  return named.find(isAtAddress) ?? named[0] ?? list.find((entry) => entry.name === '' && isAtAddress(entry));
}

export const hasPeerUrlOf = ({ peerUrls }: MemberInfo, member: Member): boolean => peerUrls.includes(peerUrl(member));

/** The cluster's entry for a member of the plan, even if its address has changed or it has never started. */
export const listEntryOf = (list: readonly MemberInfo[], member: Member): MemberInfo | undefined =>
  findEntry(list, member.name, (entry) => hasPeerUrlOf(entry, member));

/**
 * The entry that occupies the member's peer URL, whichever member it is. The cluster rejects a second entry with that
 * URL, so this is what a change of membership has to check.
 */
export const occupantOf = (list: readonly MemberInfo[], member: Member): MemberInfo | undefined =>
  list.find((entry) => hasPeerUrlOf(entry, member));

export interface MemberMatch {
  /** By the member's name in the plan. */
  readonly entries: ReadonlyMap<string, MemberInfo>;
  /** The members of the plan that the cluster lacks, as during a recovery. */
  readonly absent: readonly Member[];
  /** The entries that the plan lacks. Those that never started have no name. */
  readonly unplanned: readonly MemberInfo[];
}

/**
 * Pairs all members with their entries. An entry that is left over at the address of a member without one is that
 * member under another name. Otherwise a renamed member would look like a new one, whose data may be discarded.
 */
export function matchMembers(planned: readonly Member[], list: readonly MemberInfo[]): MemberMatch {
  const own = planned.map((member) => listEntryOf(list, member));
  const leftOver = list.filter((entry) => !own.includes(entry));
  const entries = new Map<string, MemberInfo>();
  for (const [at, member] of planned.entries()) {
    const entry = own[at] ?? occupantOf(leftOver, member);
    if (entry !== undefined) entries.set(member.name, entry);
  }
  const matched = new Set(entries.values());
  return {
    entries,
    absent: planned.filter(({ name }) => !entries.has(name)),
    unplanned: list.filter((entry) => !matched.has(entry)),
  };
}
