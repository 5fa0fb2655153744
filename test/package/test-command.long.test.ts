import { appendFile, cp, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../support/folders.js';
import { execute } from '../support/programs.js';

const sources = ['pki', 'cluster', 'wizard', 'templates', 'test', 'bench', 'scripts'];
const settings = ['package.json', 'tsconfig.json', 'package-lock.json', 'ava.config.js'];

test('npm test runs files on the current source, and resumes with those that have not passed', async (t) => {
  const clone = temporaryFolder(t);
  // Other test files write to dist/test meanwhile.
  for (const path of [...sources, ...settings, 'dist'])
    await cp(path, join(clone, path), { recursive: true, filter: (each) => each !== 'dist/test' });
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

  const compiledAt = async () => (await stat(join(clone, 'dist/test/wizard/ui/cli/wrap.integration.test.js'))).mtimeMs;
  const before = await compiledAt();
  await cp('wizard/ui/cli/wrap.ts', source, { preserveTimestamps: true });
  await rm(join(clone, 'dist/wizard/index.js'));
  const restored = await npmTest(...files, '--resume');
  t.is(restored.code, 0, restored.printed);
  t.regex(restored.printed, /\[1\/1\] wizard\/ui\/cli\/wrap\.integration .*\n[1-9]\d* passed, 0 failed\n$/s);
  t.is(await compiledAt(), before, 'an unchanged file keeps its output');

  await writeFile(source, (await readFile(source, 'utf8')).replace('(text).length;', '(text).length * 0;'));
  const options = { cwd: clone, env: { ...process.env, QUORATE_BUILT: undefined } };
  const direct = await execute('npx', ['ava', 'test/wizard/ui/cli/wrap.integration.test.ts'], options).catch(
    (error) => error,
  );
  t.regex(direct.stdout, /\d+ tests failed/);

  const bundledAt = async () => (await stat(join(clone, 'dist/bundle/main.js'))).mtimeMs;
  const bundled = await bundledAt();
  await appendFile(join(clone, 'test/cluster/driver/turns.test.ts'), '\n');
  const part = await npmTest(...files, '--part=2/2');
  t.regex(part.printed, /\[1\/1\] cluster\/driver\/turns .*\n[1-9]\d* passed, 0 failed\n$/s);
  t.is(await bundledAt(), bundled, 'a changed test needs no new bundle');
  t.is((await npmTest('--part=3/2')).code, 2);

  const missing = await npmTest('test/wizard/ui/cli/warp.test.ts');
  t.is(missing.code, 2);
  t.regex(missing.printed, /there is no test file test\/wizard\/ui\/cli\/warp\.test\.ts/);
});
