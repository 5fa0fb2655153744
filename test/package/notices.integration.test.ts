import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { version } from '../../wizard/version.ts';
import { temporaryFolder } from '../support/folders.ts';
import { findDeadLinks } from '../support/markdown.ts';
import { execute } from '../support/programs.ts';
import { quorate } from '../support/quorate.ts';

const read = (...path: readonly string[]): string => readFileSync(join(...path), 'utf8');
const componentsIn = (file: string): string[] =>
  JSON.parse(read(file)).components.map(({ name, version }: Record<string, string>) => `${name} ${version}`);

test('every bundled package is in the SBOM, and in the notices with its license text', (t) => {
  const { outputs } = JSON.parse(read('dist/metafile.json')) as { outputs: Record<string, { inputs: object }> };
  const paths = Object.values(outputs).flatMap(({ inputs }) => Object.keys(inputs));
  const folders = new Set(paths.flatMap((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));
  const [notices, components] = [
    read('dist/bundle/THIRD_PARTY_NOTICES.txt'),
    componentsIn('dist/bundle/sbom.cdx.json'),
  ];
  t.true(folders.size > 50);
  // It is in the script for browsers.
  for (const folder of [...folders, 'node_modules/fflate']) {
    const { name, version } = JSON.parse(read(folder, 'package.json'));
    t.true(components.includes(`${name} ${version}`) && notices.includes(`\n${name} ${version} (`), name);
    for (const file of readdirSync(folder).filter((each) => /^licen[cs]e/i.test(each)))
      t.true(notices.includes(read(folder, file).trim()), join(folder, file));
  }
});

test('a release has the notices, all licenses, an SBOM, and a manual without dead links', async (t) => {
  const folder = temporaryFolder(t);
  t.is((await quorate(['program', join(folder, 'q.tar.gz')])).code, 0);
  await execute('tar', ['-xzf', 'q.tar.gz'], { cwd: folder });
  const home = join(folder, 'opt/quorate', version());
  t.regex(read(home, 'THIRD_PARTY_NOTICES.txt'), /^zod /m);
  t.regex(read(home, 'NODE_LICENSE.txt'), /Node\.js/);
  t.true(existsSync(join(home, 'node_modules/node-addon-api/LICENSE.md')));
  t.true(existsSync(join(home, 'docs/README.md')));
  t.deepEqual(findDeadLinks(home), []);
  const components = componentsIn(join(home, 'sbom.cdx.json'));
  for (const name of ['node', 'lmdb', 'zod'])
    t.true(
      components.some((each) => each.startsWith(`${name} `)),
      name,
    );
});
