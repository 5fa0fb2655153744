import test from 'ava';
import { compareVersions, type MemberVersionFacts } from '../../../../wizard/members/engine/version-comparison.ts';

const releases: Readonly<Record<string, string>> = { 5: '3.5.33', 6: '3.6.14', 7: '3.7.1', o: '3.5.30', p: '3.6.17' };

/** Each word has a member's installed, running and stored version, as keys of `releases`. `-` is unknown. */
function factsOf(members: string, shared: Partial<MemberVersionFacts>): MemberVersionFacts[] {
  return members.split(' ').map(([installed = '', running = '', stored], at) => ({
    name: `m${at + 1}`,
    settings: {},
    installed: releases[installed],
    running: releases[running],
    stored: stored === '-' ? undefined : `3.${stored}.0`,
    ...shared,
  }));
}

const enabled = { downgradeTarget: '3.6.0' };
const rejected = { settings: { 'v2-deprecation': 'not-yet' } };

/** The members, the problems, what `apply` does, what `apply --allow-downgrade` does, and further facts. */
const rows: readonly (readonly [string, RegExp, string, string, Partial<MemberVersionFacts>?])[] = [
  ['666 666 666', /^$/, '', ''],
  ['-66 6-- ---', /^$/, '', ''],
  ['776 776 776', /^$/, '', ''],
  ['766 766', /^replaced m1, m2: etcd 3.6.14 is running, but 3.7.1 is installed/, 'm1 m2', 'm1 m2'],
  ['766 666', /^replaced m1: .*install etcd 3.7.1 for m2; /, '', ''],
  ['766 -66', /^replaced m1: /, '', ''],
  ['766 766', /^$/, '', '', { isPlanned: true }],
  ['p66 666', /^replaced m1: .*3.6.17 is installed/, 'm1', 'm1'],
  ['6p6', /^replaced m1: .*--allow-downgrade/, '', 'm1'],
  ['pp6 666', /^mixed the cluster: .*3.6.14, 3.6.17: upgrade m2 to etcd 3.6.17$/, '', ''],
  ['677 677', /^unstartable m1, m2: .*does not start with its data.*--allow-downgrade$/, '', 'm1 m2'],
  ['577', /^unstartable m1: .*one minor version at a time: install etcd 3.7.1 again/, '', ''],
  ['755', /^unstartable m1: .*previous minor version/, '', ''],
  ['6o5 655', /^unstartable m1: .*needs a later release.*\nreplaced m2: /, '', ''],
  ['655', /^unstartable m1: .*v2-deprecation: not-yet/, '', '', rejected],
  ['6-7', /^unstartable m1: its data is from etcd 3.7, which the installed etcd 3.6.14 can't read/, '', ''],
  ['6-- 777', /^unstartable m1: its data is from etcd 3.7/, '', ''],
  ['7-5', /^unstartable m1: its data is from etcd 3.5/, '', ''],
  ['7-6 7-0', /^$/, '', ''],
  ['766 776 776', /^unfinished the cluster: an upgrade to etcd 3.7.1 is unfinished on m1: [^\n]*$/, 'm1', 'm1'],
  ['666 776 776', /^unfinished .*install etcd 3.7.1 for m1; /, '', ''],
  ['666 676', /^unfinished .*to undo it: .*--allow-downgrade$/, '', 'm2'],
  ['776 776', /^unfinished .*a downgrade to etcd 3.6 is unfinished on m1, m2: to cancel/, 'cancel', 'cancel', enabled],
  ['766 776', /^unfinished .*on m2: to cancel/, 'm1 cancel', 'm1 cancel', enabled],
  ['776 -76', /^unfinished /, '', '', enabled],
  ['666 676', /^unfinished .*on m2: .*--allow-downgrade$/, '', 'm2', enabled],
  ['666 776', /^unfinished .*install etcd 3.6 for m2; /, '', '', enabled],
  ['666 666', /^$/, '', '', enabled],
];

for (const [members, problems, byDefault, withDowngrade, shared = {}] of rows)
  test(`the versions ${members} are compared, with ${JSON.stringify(shared)}`, (t) => {
    const facts = factsOf(members, shared);
    const lines = compareVersions(facts).problems.map(
      ({ kind, where, what, hint }) => `${kind} ${where}: ${what}: ${hint}`,
    );
    t.regex(lines.join('\n'), problems);
    const actions = [false, true].map((allowsDowngrade) => {
      const { restarts, cancelsDowngrade } = compareVersions(facts, allowsDowngrade);
      return [...restarts, ...(cancelsDowngrade ? ['cancel'] : [])].join(' ');
    });
    t.deepEqual(actions, [byDefault, withDowngrade]);
  });

test('the target of an unfinished change is the newer version, unless a downgrade is enabled', (t) => {
  const targetOf = (members: string, shared = {}) => compareVersions(factsOf(members, shared)).target;
  t.deepEqual([targetOf('666 776'), targetOf('666 776', enabled), targetOf('pp6 666')], ['3.7.1', '3.6.14', undefined]);
});
