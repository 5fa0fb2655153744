import test from 'ava';
import type { MemberInfo } from '#cluster';
import { listEntryOf, matchMembers, occupantOf } from '../../../../wizard/members/client/member-match.ts';
import { findUnreachedEntries } from '../../../../wizard/members/client/unplanned-members.ts';
import type { Member } from '../../../../wizard/plan/plan.ts';

// A member or an entry is written NAME@HOST. An entry that never started has no name, and may have several hosts.

const words = (text: string): string[] => text.split(' ').filter(Boolean);

function memberOf(text: string): Member {
  const [name = '', host = ''] = text.split('@');
  return { name, host, clientPort: 2379, peerPort: 2380, addresses: [] };
}

const listOf = (text: string): MemberInfo[] =>
  words(text).map((each, at) => {
    const { name, host } = memberOf(each);
    const peerUrls = host.split(',').map((one) => `https://${one}:2380`);
    return { id: BigInt(at) as MemberInfo['id'], name, peerUrls, clientUrls: [], learner: name === '' };
  });

/** Each row has the plan, the cluster's list, and the entry of each planned member, or `-` for none. */
const matches: Readonly<Record<string, readonly [plan: string, list: string, entries: string]>> = {
  'members as planned, in another order': ['m1@a m2@b', 'm2@b m1@a', 'm1@a m2@b'],
  'a learner without a name yet': ['m1@a m2@b', 'm1@a @b', 'm1@a @b'],
  'a learner at an address that the plan lacks': ['m1@a m2@b', 'm1@a @c', 'm1@a -'],
  'a new cluster in which no name is known yet': ['m1@a m2@b', '@b @a', '@a @b'],
  'a removed member': ['m1@a m2@b', 'm1@a', 'm1@a -'],
  'a member that the plan lacks': ['m1@a', 'm1@a m2@b', 'm1@a'],
  'a moved member': ['m1@a m2@c', 'm1@a m2@b', 'm1@a m2@b'],
  'members that have swapped their addresses': ['m1@b m2@a', 'm1@a m2@b', 'm1@a m2@b'],
  "a new member at a moved member's old address": ['m1@b m2@a', 'm1@a', 'm1@a -'],
  'a renamed member': ['m1@a new@b', 'm1@a m2@b', 'm1@a m2@b'],
  'a member that is both renamed and moved': ['m1@a new@c', 'm1@a m2@b', 'm1@a -'],
  'a replacement that was added before the old member was removed': ['m1@b', '@b m1@a', 'm1@a'],
  'a replacement that has started with the same name': ['m1@b', 'm1@a m1@b', 'm1@b'],
  'an adopted member that advertises localhost to its peers': ['default@a', 'default@localhost', 'default@localhost'],
  'an adopted member with several peer URLs, before it has started': ['m1@b', '@a,b', '@a,b'],
};

for (const [title, [plan, listed, expected]] of Object.entries(matches))
  test(`matching: ${title}`, (t) => {
    const planned = words(plan).map(memberOf);
    const list = listOf(listed);
    const textOf = (entry: MemberInfo | undefined): string => (entry && words(listed)[Number(entry.id)]) ?? '-';
    const { entries, absent, unplanned } = matchMembers(planned, list);
    t.is(planned.map(({ name }) => textOf(entries.get(name))).join(' '), expected);
    t.deepEqual(
      absent,
      planned.filter((_, at) => words(expected)[at] === '-'),
    );
    t.deepEqual(
      unplanned.map(textOf),
      words(listed).filter((each) => !words(expected).includes(each)),
    );
  });

test("a single member never gets an entry with another name, although that entry occupies the member's address", (t) => {
  const list = listOf('m1@a');
  t.is(listEntryOf(list, memberOf('m2@a')), undefined);
  t.is(occupantOf(list, memberOf('m2@a')), list[0]);
  t.is(occupantOf(list, memberOf('m1@b')), undefined);
});

/** The plan has m1@a and m2@b. Each row has the list, the ID that each responding member reports, and the missed IDs. */
const unreached: Readonly<Record<string, readonly [list: string, ids: Record<string, number>, missed: number[]]>> = {
  'all members respond': ['m1@a m2@b', { m1: 0, m2: 1 }, []],
  'a host is down': ['m1@a m2@b', { m1: 0 }, []],
  'a host is down, and the plan lacks a member': ['m1@a m2@b m3@c', { m1: 0 }, [2]],
  'a learner has not started': ['m1@a @b', { m1: 0 }, []],
  'a replaced member still responds instead of its successor': ['m1@a m2@c', { m1: 0, m2: 7 }, [1]],
  'a lagging list still has the replaced member': ['m1@a m2@b m2@b', { m1: 0, m2: 2 }, [1]],
  'two addresses lead to one member': ['m1@a m2@b', { m1: 0, m2: 0 }, [1]],
  'a member responds under another name and peer URL': ['m1@a other@c', { m1: 0, m2: 1 }, []],
};

for (const [title, [listed, reported, expected]] of Object.entries(unreached))
  test(`entries that the plan's addresses do not reach: ${title}`, (t) => {
    const ids = new Map(Object.entries(reported).map(([name, id]) => [name, BigInt(id) as MemberInfo['id']]));
    const missed = findUnreachedEntries(words('m1@a m2@b').map(memberOf), listOf(listed), ids);
    t.deepEqual(
      missed.map(({ id }) => Number(id)),
      expected,
    );
  });
