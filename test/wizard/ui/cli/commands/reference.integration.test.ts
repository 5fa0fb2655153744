import { readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { commands } from '../../../../../wizard/ui/cli/catalogue/catalogue.ts';
import { noted } from './reference-notes.ts';
import { commandReference } from './reference-page.ts';

const page = new URL('../../../../../docs/reference/commands.md', import.meta.url);

test('docs/reference/commands.md matches the catalogue of commands', (t) => {
  const written = commandReference(commands);
  if (process.env.QUORATE_UPDATE === '1') writeFileSync(page, written);
  t.is(readFileSync(page, 'utf8'), written, 'npm run test:update rewrites the page');
});

test('every note of the reference is about a command that exists', (t) => {
  const names = new Set(commands.map(({ name }) => name));
  t.deepEqual(
    noted.filter((name) => !names.has(name)),
    [],
  );
});

test('the reference describes every command once', (t) => {
  const described = [...commandReference(commands).matchAll(/^### quorate (.+)$/gm)].map(([, name]) => name);
  t.deepEqual(described.toSorted(), commands.map(({ name }) => name).toSorted());
});
