import { execFileSync } from 'node:child_process';
import { readFileSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { packCompressedTar, type TarEntry } from '../../../../wizard/members/packaging/tar.ts';
import { temporaryFolder } from '../../../support/folders.ts';

const long = Array.from({ length: 9 }, (_, index) => `folder-${index}-of-a-long-path`).join('/');

test('tar unpacks what was packed, also at paths that do not fit into one field', async (t) => {
  const folder = temporaryFolder(t);
  const entries: readonly TarEntry[] = [
    { path: 'empty', mode: 0o700 },
    { path: 'text', mode: 0o644, content: 'größe\n' },
    { path: `${long}/program`, mode: 0o755, source: fileURLToPath(import.meta.url) },
    { path: 'link', mode: 0o777, target: `${long}/program`.slice(0, 90) },
  ];
  execFileSync('tar', ['-xz', '-C', folder], { input: await packCompressedTar(entries) });
  t.is(statSync(join(folder, 'empty')).mode & 0o777, 0o700);
  t.is(readFileSync(join(folder, 'text'), 'utf8'), 'größe\n');
  t.true(readFileSync(join(folder, long, 'program')).equals(readFileSync(fileURLToPath(import.meta.url))));
  t.is(statSync(join(folder, long, 'program')).mode & 0o777, 0o755);
  t.is(readlinkSync(join(folder, 'link')), `${long}/program`.slice(0, 90));
});

test('long names, and names with letters of several bytes, are kept whole', async (t) => {
  const paths = ['x'.repeat(101), `${long}/${long}`, `${'я'.repeat(60)}.crt`];
  const input = await packCompressedTar(paths.map((path) => ({ path, mode: 0o644, content: '' })));
  const listed = execFileSync('tar', ['--quoting-style=literal', '-tz'], { input, encoding: 'utf8' });
  t.deepEqual(listed.trimEnd().split('\n'), paths);
});
