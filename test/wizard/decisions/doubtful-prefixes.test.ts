import test from 'ava';
import { findDoubtfulPrefixes } from '../../../wizard/operations/users/prefixes.ts';
import { permissionsIn } from './access-state.ts';

for (const [permissions, warnings] of [
  ['read /a/, write /b', []],
  ['read traefik, read skydns', []],
  ['read', [/every key/]],
  ['read /', [/only keys that begin with a slash/]],
  ['read /a/*, write /a/*', [/no wildcards/]],
  ['read /a/,/b/', [/with a comma/]],
  ['read /a/, read dave', [/"dave" is used as a prefix/]],
] as const)
  test(`warnings of doubtful prefixes: ${permissions}`, (t) => {
    // A single key is never doubted.
    const found = findDoubtfulPrefixes([...permissionsIn(permissions), { access: 'read', key: 'a,b' }]);
    t.is(found.length, warnings.length);
    for (const [position, warning] of warnings.entries()) t.regex(found[position] ?? '', warning);
  });
