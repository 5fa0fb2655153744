import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { desiredArtifacts } from '../../../wizard/artifacts/desired.ts';
import { type Artifact, artifactTitle } from '../../../wizard/artifacts/kinds.ts';
import { engineNames, runModes } from '../../../wizard/plan/values.ts';
import { version } from '../../../wizard/version.ts';
import { samplePlan } from '../../support/plans.ts';

// All artifacts of a plan as one text: npm run test:update writes them again, to be read in the diff.

const folder = new URL('../../golden/wizard/', import.meta.url);

const content = (artifact: Artifact): string => {
  switch (artifact.kind) {
    case 'file':
      return artifact.content;
    case 'access':
      return `${JSON.stringify(artifact.access, undefined, 2)}\n`;
    case 'key-pair':
      return `${JSON.stringify({ key: artifact.keyPath, type: artifact.keyType, ...artifact.request })}\n`;
    default:
      return '';
  }
};

const entry = (artifact: Artifact): string => {
  const mode = 'mode' in artifact ? ` ${artifact.mode.toString(8)}` : '';
  return `=== ${artifact.path}${mode}: ${artifactTitle(artifact)}\n${content(artifact)}`;
};

for (const engine of engineNames) {
  for (const run of runModes) {
    for (const count of run === 'statefulset' || run === 'external' ? [3] : [1, 3, 5]) {
      const name = `${engine}-${run}-${count}`;
      test(`the artifacts of ${count} ${count === 1 ? 'member' : 'members'}, engine ${engine}, run ${run}, are those of test/golden/wizard/${name}.txt`, (t) => {
        const artifacts = desiredArtifacts(samplePlan(engine, run, count), '/srv/quorate');
        const text = artifacts.map(entry).join('').replaceAll(`quorate:${version()}`, 'quorate:VERSION');
        const file = new URL(`${name}.txt`, folder);
        if (process.env.QUORATE_UPDATE === '1') {
          mkdirSync(folder, { recursive: true });
          writeFileSync(file, text);
        }
        t.is(text, readFileSync(file, 'utf8'));
      });
    }
  }
}

test('artifacts have unique paths, and folders precede their contents', (t) => {
  const artifacts = desiredArtifacts(samplePlan('included', 'systemd', 5), '/srv/quorate');
  const paths = artifacts.map(({ path }) => path);
  t.is(new Set(paths).size, paths.length);
  for (const [index, artifact] of artifacts.entries()) {
    const folders = artifacts
      .slice(index)
      .filter(({ kind, path }) => kind === 'folder' && artifact.path.startsWith(`${path}/`));
    t.deepEqual(folders, [], artifact.path);
  }
});

test("system folders in a member's tree have mode 755, and its folder with keys has 700", (t) => {
  const artifacts = desiredArtifacts(samplePlan('included', 'systemd', 1), '/srv/quorate');
  const modes = artifacts.flatMap((artifact) =>
    artifact.kind === 'folder' && artifact.path.startsWith('members/m1')
      ? [[artifact.path, artifact.mode.toString(8)]]
      : [],
  );
  t.deepEqual(modes, [
    ['members/m1', '755'],
    ['members/m1/etc', '755'],
    ['members/m1/etc/quorate', '700'],
    ['members/m1/etc/quorate-crl', '755'],
    ['members/m1/etc/systemd', '755'],
    ['members/m1/etc/systemd/system', '755'],
  ]);
});
