import test from 'ava';
import {
  defaultNodeVersion,
  satisfiesNode,
  wantedNodeVersion,
} from '../../../../wizard/members/packaging/node-versions.ts';
import type { Release, ReleaseOptions } from '../../../../wizard/members/packaging/release.ts';
import { findViolations } from '../../../../wizard/members/runtime/hosts/conditions.ts';
import {
  noOlderNode,
  type ReleaseUse,
  reasonsToKeep,
} from '../../../../wizard/members/runtime/hosts/node-requirements.ts';

const release: Release = { id: '/opt/quorate/1.2.3-aaaaaaaa', version: '1.2.3', nodeVersion: '26.90.0' };

interface Offer extends ReleaseOptions, Partial<Release> {
  readonly use?: ReleaseUse;
}

const hostWith = (node: string, quorate = '1.2.3'): string =>
  `program /opt/quorate/${quorate}-bbbbbbbb/bin/quorate\nnode ${node}\n`;
const patched = hostWith('26.100.0');

const cases: readonly (readonly [title: string, keeps: boolean, report: string, offer?: Offer])[] = [
  ['a newer Node.js', true, patched],
  ['the same Node.js', false, hostWith('26.90.0')],
  ['an older Node.js', false, hostWith('26.9.0')],
  ['an unknown Node.js', false, hostWith('')],
  ['a discontinued Node.js', false, hostWith('27.1.0')],
  ['a discontinued Node.js, if the other is outdated too', true, hostWith('27.1.0'), { nodeVersion: '24.19.0' }],
  ['a later major version', false, hostWith('28.0.0')],
  ['a patched Node.js, if a later major version stands in', true, patched, { nodeVersion: '28.13.0' }],
  ['another version of Quorate', false, hostWith('26.100.0', '1.2.30')],
  ['a newer Node.js than that of --node', false, patched, { node: '26.90.0' }],
  ['a newer Node.js than that of --program', false, patched, { program: 'quorate.tar.gz' }],
  [
    'a newer Node.js in its image',
    true,
    'program localhost/quorate:1.2.3@bbbbbbbb\nnode 26.100.0\n',
    { id: 'localhost/quorate:1.2.3@aaaaaaaa' },
  ],
  [
    'a newer Node.js for its portal',
    true,
    'tools-release /opt/quorate-tools/1.2.3-bbbbbbbb\ntools-node 26.100.0\n',
    { use: 'tools', id: '/opt/quorate-tools/1.2.3-aaaaaaaa' },
  ],
  ['a patched member, and no portal yet', false, patched, { use: 'tools' }],
];

for (const [title, keeps, report, offer = {}] of cases)
  test(`a host ${keeps ? 'keeps its release' : 'gets the release'} with ${title}`, (t) => {
    const reasons = reasonsToKeep(offer.use ?? 'release', { ...release, ...offer }, offer);
    t.is(findViolations(reasons, report).length > 0, keeps);
  });

test('a host that keeps its release is not told that its Node.js is replaced', (t) => {
  const warningsFor = (report: string): number => findViolations(noOlderNode('release', release), report).length;
  t.deepEqual([`${patched}keeps tools\n`, `${patched}keeps release\n`].map(warningsFor), [1, 0]);
});

test('only a later release of the same major version takes the place of the pinned Node.js', (t) => {
  const versions = ['24.99.0', '26.0.0', defaultNodeVersion, '26.100.0', '27.1.0', '28.0.0', '28.13.0', '260.0.0'];
  const accepted = [defaultNodeVersion, '26.100.0'];
  t.deepEqual(
    versions.filter((own) => satisfiesNode(own, defaultNodeVersion)),
    accepted,
  );
});

test('a cluster that has lost its hosts gets its Node.js again, unless that is outdated', (t) => {
  const lasts = [undefined, '24.99.0', '26.0.0', '26.100.0', '28.13.0'];
  t.deepEqual(lasts.map(wantedNodeVersion), [...Array(3).fill(defaultNodeVersion), '26.100.0', '28.13.0']);
});
