import test from 'ava';
import type { ReleaseRequest } from '../../../../wizard/members/packaging/release.ts';
import { chooseReuse, type Reuse, type ReuseFacts } from '../../../../wizard/members/packaging/reuse.ts';

const own = { version: '1.10.0', codeId: 'own' };
const current: ReuseFacts = { ...own, nodeVersion: '26.20.0', staysIfNewer: false };
const older = { version: '1.9.0', codeId: 'older' };
const newer = { version: '1.11.0', codeId: 'newer' };

type Options = Pick<ReleaseRequest, 'node'>;

const cases: readonly (readonly [title: string, reuse: Reuse, deployed: Partial<ReuseFacts>, options?: Options])[] = [
  ['this build', 'release', {}],
  ['this build, if --node names their version', 'release', {}, { node: 'v26.20.0' }],
  ['this build, if --node names another version', 'nothing', {}, { node: '28.1.0' }],
  ['this build, if --node names a file', 'nothing', {}, { node: 'node-v26.20.0-linux-x64.tar.gz' }],
  ['another build of this version', 'node', { codeId: 'other' }],
  ['a build without a digest', 'node', { codeId: undefined }],
  ['an older version', 'node', older],
  ['an older version with the oldest supported Node.js', 'node', { ...older, nodeVersion: '26.15.0' }],
  ['an older version with an unsupported minor version of Node.js', 'nothing', { ...older, nodeVersion: '26.14.9' }],
  ['an older version with an unsupported Node.js', 'nothing', { ...older, nodeVersion: '24.24.0' }],
  ['an older version that this Quorate has chosen', 'release', { ...older, chosenWith: own.version }],
  ['an older version that a later Quorate has chosen', 'release', { ...older, chosenWith: newer.version }],
  ['an older version that an earlier Quorate has chosen', 'node', { ...older, chosenWith: older.version }],
  ['a chosen version, with --node', 'node', { ...older, chosenWith: own.version }, { node: '26.20.0' }],
  ['a newer version for their members', 'node', newer],
  ['a newer version for upkeep', 'release', { ...newer, staysIfNewer: true }],
  ['an older version for upkeep', 'node', { ...older, staysIfNewer: true }],
];

const kept = { release: 'their release', node: 'their Node.js', nothing: 'nothing' };

for (const [title, reuse, deployed, options = {}] of cases)
  test(`hosts keep ${kept[reuse]} if they have ${title}`, (t) => {
    t.is(chooseReuse({ ...current, ...deployed }, options, own), reuse);
  });
