import { appendFile, cp, readFile, stat, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';

const sources = ['pki', 'cluster', 'wizard', 'templates', 'test', 'bench', 'scripts'];
const settings = ['package.json', 'tsconfig.json', 'package-lock.json', 'ava.config.js'];

test('npm test runs files on the current source, and resumes with those that have not passed', async (t) => {
  const clone = temporaryFolder(t);
  // Other test files write to the cache meanwhile.
  for (const path of [...sources, ...settings, 'dist'])
    await cp(path, join(clone, path), { recursive: true, filter: (each) => each !== 'dist/compile-cache' });
  await symlink(resolve('node_modules'), join(clone, 'node_modules'));
  await writeFile(join(clone, 'test/durations.json'), '{}');
  const source = join(clone, 'wizard/ui/cli/wrap.ts');
  await writeFile(source, (await readFile(source, 'utf8')).replace('(text).length;', '(text).length * 0;'));
  const npmTest = (...args: string[]) =>
    execute('npm', ['test', '--', ...args], { cwd: clone }).then(
      ({ stdout }) => ({ code: 0, printed: stdout }),
      ({ code, stdout, stderr }) => ({ code, printed: `${stdout}${stderr}` }),
    );

  const files = ['test/wizard/ui/cli/wrap.integration.test.ts', 'test/cluster/driver/turns.test.ts'];
  const broken = await npmTest(...files);
  t.is(broken.code, 1, broken.printed);
  t.regex(
    broken.printed,
    /\d+ tests failed.*failed: npm test -- test\/wizard\/ui\/cli\/wrap.*\n\d+ passed, [1-9]\d* failed\n/s,
  );

  await cp('wizard/ui/cli/wrap.ts', source, { preserveTimestamps: true });
  const restored = await npmTest(...files, '--resume');
  t.is(restored.code, 0, restored.printed);
  t.regex(restored.printed, /\[1\/1\] wizard\/ui\/cli\/wrap\.integration .*\n[1-9]\d* passed, 0 failed\n$/s);

  const bundledAt = async () => (await stat(join(clone, 'dist/bundle/main.js'))).mtimeMs;
  const bundled = await bundledAt();
  await appendFile(join(clone, 'test/cluster/driver/turns.test.ts'), '\n');
  const part = await npmTest(...files, '--part=2/2');
  t.regex(part.printed, /\[1\/1\] cluster\/driver\/turns .*\n[1-9]\d* passed, 0 failed\n$/s);
  t.is(await bundledAt(), bundled, 'a changed test needs no new bundle');
  t.is((await npmTest('--part=3/2')).code, 2);

  await appendFile(source, "throw new Error('broken');\n");
  const line = (await readFile(source, 'utf8')).trimEnd().split('\n').length;
  const direct = await execute('npx', ['ava', files[0] ?? ''], { cwd: clone }).catch((error) => error);
  t.true(direct.stdout.includes(`wizard/ui/cli/wrap.ts:${line}`), direct.stdout);
  t.is(await bundledAt(), bundled, 'AVA alone builds nothing');

  const missing = await npmTest('test/wizard/ui/cli/warp.test.ts');
  t.is(missing.code, 2);
  t.regex(missing.printed, /there is no test file test\/wizard\/ui\/cli\/warp\.test\.ts/);
});
