// What the conversion of the bundle to CommonJS must preserve.

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import test from 'ava';
import type { Metafile } from 'esbuild';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';

const { outputs }: Metafile = JSON.parse(readFileSync('dist/metafile.json', 'utf8'));

test('every part loads, and has its exports', (t) => {
  const require = createRequire(import.meta.url);
  // The process's part installs signal handlers.
  for (const [path, { exports }] of Object.entries(outputs).filter(([each]) => !each.endsWith('/process.cjs')))
    t.deepEqual(Object.keys(require(resolve(path))).sort(), exports.toSorted(), path);
});

test('the library shares LMDB with a program that imports it too', async (t) => {
  const program = `
    import { open } from 'lmdb';
    import { createAuthority } from 'quorate';
    const [folder, now] = [process.argv[1], new Date()];
    const own = open(folder + '/own');
    await own.put('key', 'value');
    own.get('key');
    const authority = await createAuthority({ folder: folder + '/pki', commonName: 'CA', keyType: 'ecdsa-p256', days: 9, now });
    await authority.issue({ profile: 'client', commonName: 'ann', names: [], days: 1, keyType: 'ecdsa-p256', now });
    await authority.close();
    const { cache } = (await import('node:module')).createRequire(import.meta.url);
    console.log(own.get('key'), Object.keys(cache).filter((path) => path.endsWith('lmdb/dist/index.cjs')));`;
  const { stdout } = await execute(process.execPath, ['--input-type=module', '-e', program, temporaryFolder(t)]);
  t.is(stdout, 'value []\n');
});
