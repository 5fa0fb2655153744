import { generateKeyPairSync } from 'node:crypto';
import test from 'ava';
import {
  ancestorsAfter,
  type CopyLineage,
  compareCopies,
  copyId,
  isSupersededBy,
  latestCopies,
} from '../../../wizard/dir/copy-lineage.ts';
import { dirCopyFileName, parseDirCopyHeader, signDirCopy } from '../../../wizard/dir/dir-copy.ts';
import { fc } from '../../support/fast-check.ts';

const childOf = (parent: CopyLineage, digest: string) => ({
  sequence: parent.sequence + 1,
  id: copyId(parent.sequence + 1, digest),
  ancestors: ancestorsAfter([parent]),
  at: '2026-01-01T00:00:00Z',
  sha256: digest,
});
const root = childOf({ sequence: 0 }, 'f');
const [left, right] = [childOf(root, 'a'), childOf(root, 'b')];

for (const [title, own, other, relation, isSuperseded] of [
  ['a parent', root, left, 'behind', true],
  ['a child', left, root, 'ahead', false],
  ['the same copy', left, { ...left }, 'same', false],
  ['a sibling', left, right, 'diverged', true],
  ['a shorter branch', left, childOf(right, 'c'), 'diverged', true],
  ['a longer branch', childOf(right, 'c'), left, 'diverged', false],
  ['a copy that has absorbed its sibling', { ...left, ancestors: [root.id, right.id] }, right, 'ahead', false],
  ['a copy with a lower number than one of 0.2.0', left, { sequence: 3 }, 'behind', true],
  ['a copy with the number of one of 0.2.0', left, { sequence: 2 }, 'unknown', false],
] as const)
  test(`${title} compares as ${relation}`, (t) => {
    t.deepEqual([compareCopies(own, other), isSupersededBy(own, other)], [relation, isSuperseded]);
  });

test('the latest copies of any tree are its leaves, the deepest first', async (t) => {
  await fc.assert(
    fc.property(fc.array(fc.nat(), { maxLength: 25, size: 'max' }), (picks) => {
      const copies = [root];
      const leaves = new Set(copies);
      for (const pick of picks) {
        const parent = copies[pick % copies.length] ?? root;
        const child = childOf(parent, String(copies.length));
        copies.push(child);
        leaves.add(child).delete(parent);
      }
      const reencrypted = copies.map((copy) => ({ ...copy, sha256: 'other' }));
      t.deepEqual(
        latestCopies([...copies, ...reencrypted]),
        [...leaves].sort((a, b) => b.sequence - a.sequence),
      );
    }),
  );
});

test('after many changes the header still fits, and the first copy is still behind', (t) => {
  let copy = root;
  for (let count = 0; count < 1200; count += 1) copy = childOf(copy, 'a'.repeat(64));
  const { privateKey } = generateKeyPairSync('ed25519');
  const header = parseDirCopyHeader(
    signDirCopy({ ...copy, cluster: 'demo', by: 'x'.repeat(300) }, Buffer.alloc(0), privateKey),
  );
  t.is(header && compareCopies(root, header), 'behind');
  t.is(header && dirCopyFileName('demo', header), 'demo-001201-aaaaaaaaaaaa.copy');
});
