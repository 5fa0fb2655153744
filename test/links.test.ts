import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { manualPath } from '../wizard/version.ts';
import { findDeadLinks } from './support/markdown.ts';

const top = fileURLToPath(new URL('../', import.meta.url));
const folders = ['docs', 'bench', 'cluster', 'internals', 'pki', 'templates', 'test', 'wizard'];

function pages(): readonly string[] {
  const below = folders.flatMap((folder) =>
    readdirSync(join(top, folder), { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path)),
  );
  return [
    'README.md',
    'CHANGELOG.md',
    'CONTRIBUTING.md',
    'SECURITY.md',
    ...below.filter((path) => path.endsWith('.md')),
  ];
}

test('links between the pages lead to files and headings that exist', (t) => {
  t.deepEqual(findDeadLinks(top, pages()), []);
});

for (const group of [['internals/architecture.md', 'cluster/README.md', 'CONTRIBUTING.md'], ['test/guards.md']])
  test(`the functions that ${group.join(', ')} name are where they say`, (t) => {
    const text = group
      .map((page) => readFileSync(join(top, page), 'utf8'))
      .join(' ')
      .replace(/\s+/g, ' ');
    const named = [...text.matchAll(/`(#?\w+)` \(`([\w/.-]+\.ts)`\)/g)].map(([, name = '', file = '']) => ({
      name,
      file,
    }));
    t.true(named.length > 10);
    const definitionOf = (name: string) => new RegExp(`(const|type|interface) ${name}\\b|(?<![\\w.])${name}[<(]`);
    const missing = named.filter(({ name, file }) => !definitionOf(name).test(readFileSync(join(top, file), 'utf8')));
    t.deepEqual(missing, []);
  });

test('the pages that hints name exist', (t) => {
  const sources = readdirSync(join(top, 'wizard'), { recursive: true, encoding: 'utf8' }).filter((path) =>
    path.endsWith('.ts'),
  );
  const code = sources.map((path) => readFileSync(join(top, 'wizard', path), 'utf8')).join('');
  const named = [...code.matchAll(/manualPath\('(.*?)'\)/g)].map(([, page = '']) => manualPath(page));
  t.true(named.length > 10);
  t.deepEqual(
    named.filter((path) => !existsSync(path)),
    [],
  );
});

test('the source files and folders that pages name exist', (t) => {
  const sourcePath = /`((?:bench|cluster|internals|scripts|templates|test|wizard)\/[\w/.-]*(?:\/|\.ts|\.mjs|\.md))`/g;
  const missing = pages()
    .filter((page) => !['CHANGELOG.md', 'test/conformance/README.md'].includes(page))
    .flatMap((page) => {
      const named = [...readFileSync(join(top, page), 'utf8').matchAll(sourcePath)].map(([, path = '']) => path);
      return named.filter((path) => !existsSync(join(top, path))).map((path) => `${page}: ${path}`);
    });
  t.deepEqual(missing, []);
});

for (const [page, cells] of [
  ['test/README.md', /^\|.*/gm],
  ['test/guards.md', /[^|]*\|$/gm],
] as const)
  test(`the tests that ${page} lists exist`, (t) => {
    const rows = readFileSync(join(top, page), 'utf8').match(cells) ?? [];
    const named = rows.join('').match(/(?<=`)[\w/-]+(?=`)/g) ?? [];
    t.true(named.length > 10);
    const exists = (name: string): boolean =>
      ['', 'servers', 'wizard', 'wizard/operations'].some((folder) =>
        ['', '.integration', '.long'].some((suite) => existsSync(join(top, 'test', folder, `${name}${suite}.test.ts`))),
      );
    t.deepEqual(
      named.filter((name) => !exists(name)),
      [],
    );
  });
