import { existsSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../support/folders.ts';
import { findDeadLinks } from '../support/markdown.ts';
import { execute } from '../support/programs.ts';

test('no page of the npm package links to a file that the package lacks', async (t) => {
  const folder = temporaryFolder(t);
  const { stdout } = await execute('npm', ['pack', '--ignore-scripts', '--pack-destination', folder]);
  await execute('tar', ['-xzf', stdout.trim()], { cwd: folder });
  t.true(existsSync(join(folder, 'package/docs/README.md')));
  t.deepEqual(findDeadLinks(join(folder, 'package')), []);
});
