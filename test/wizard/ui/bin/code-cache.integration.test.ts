// The cache of compiled code, in an installation whose only part says whether its code came from the cache.

import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { temporaryFolder } from '../../../support/folders.ts';
import { execute } from '../../../support/programs.ts';
import { main, quorate } from '../../../support/quorate.ts';

/** V8 sets `cachedDataRejected` to false if it has used the code. */
const spy = `const vm = require('node:vm');
vm.Script = class extends vm.Script {
  constructor(...args) { super(...args); globalThis.isCached = this.cachedDataRejected === false; }
};`;

const partThatSays = (word: string): string => `function say() {
  process.stdout.write('${word} ' + (globalThis.isCached ? 'cached' : 'compiled'));
}
module.exports = { runProcess: async () => say() };`;

function install(t: ExecutionContext) {
  const [bundle, home] = [temporaryFolder(t), temporaryFolder(t)];
  copyFileSync(join(dirname(main), 'start.js'), join(bundle, 'start.mjs'));
  writeFileSync(join(bundle, 'spy.cjs'), spy);
  writeFileSync(join(bundle, 'process.cjs'), partThatSays('one'));
  writeFileSync(join(bundle, 'code-id'), 'build\n');
  const folder = join(home, '.cache/quorate/code');
  const list = (): string[] => (existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : []);
  async function run(environment: NodeJS.ProcessEnv = {}, word = 'status'): Promise<string> {
    const args = ['--require', join(bundle, 'spy.cjs'), join(bundle, 'start.mjs'), word];
    const { stdout, stderr } = await execute(process.execPath, args, { env: { HOME: home, ...environment } });
    return stdout + stderr;
  }
  return { bundle, home, folder, list, run, file: (): string => list()[0] ?? '' };
}

type Installation = ReturnType<typeof install>;

test('commands share one private file, which a repeated command does not write again', async (t) => {
  const { folder, list, file, run } = install(t);
  for (const output of await Promise.all([run(), run(), run()])) t.regex(output, /^one (compiled|cached)$/);
  t.is(list().length, 1);
  const { ino, mode } = statSync(file());
  t.deepEqual([mode & 0o777, statSync(folder).mode & 0o777], [0o600, 0o700]);
  t.is(await run(), 'one cached');
  t.is(statSync(file()).ino, ino);
});

function flipByte(path: string, at: number): void {
  const bytes = readFileSync(path);
  const position = at < 0 ? bytes.length + at : at;
  bytes.writeUInt8(bytes.readUInt8(position) ^ 0xff, position);
  writeFileSync(path, bytes);
}

const unusableFiles: Readonly<Record<string, (path: string) => void>> = {
  'is empty': (path) => truncateSync(path),
  'is cut off': (path) => truncateSync(path, statSync(path).size - 1),
  'has a damaged length': (path) => flipByte(path, 3),
  'has a damaged index': (path) => flipByte(path, 20),
  'has damaged code': (path) => flipByte(path, -40),
  'a group may write': (path) => chmodSync(path, 0o620),
};

const isRoot = process.geteuid?.() === 0;
const giveAway = (path: string): void => chownSync(path, 65_534, 65_534);

for (const [what, spoil] of Object.entries({ ...unusableFiles, ...(isRoot && { 'another user owns': giveAway }) }))
  test(`a cache that ${what} is replaced`, async (t) => {
    const { file, run } = install(t);
    await run();
    spoil(file());
    t.deepEqual([await run(), await run()], ['one compiled', 'one cached']);
  });

const unsafeFolders: Readonly<Record<string, (installation: Installation) => void>> = {
  'a group may write its folder': ({ folder }) => chmodSync(folder, 0o770),
  'all users may replace its folder': ({ folder }) => chmodSync(dirname(folder), 0o777),
  ...(isRoot && {
    "HOME is another user's, as under sudo": ({ home }) => giveAway(home),
    "its folder is another user's": ({ folder }) => giveAway(folder),
    "a folder above it is another user's": ({ home }) => giveAway(join(home, '.cache')),
  }),
};

for (const [what, spoil] of Object.entries(unsafeFolders))
  test(`the cache is neither read nor written if ${what}`, async (t) => {
    const installation = install(t);
    await installation.run();
    const { ino } = statSync(installation.file());
    spoil(installation);
    t.is(await installation.run(), 'one compiled');
    t.is(statSync(installation.file()).ino, ino);
  });

test('the code of a changed file is not used, even if the file has the same length', async (t) => {
  const { bundle, run } = install(t);
  await run();
  writeFileSync(join(bundle, 'process.cjs'), partThatSays('two'));
  t.deepEqual([await run(), await run()], ['two compiled', 'two cached']);
});

test("a command runs if the cache can't be written", async (t) => {
  const { bundle, home, folder, file, run, list } = install(t);
  t.is(await run({ XDG_CACHE_HOME: join(bundle, 'code-id') }), 'one compiled');
  t.is(await run({ HOME: join(home, 'missing') }), 'one compiled');
  t.deepEqual(readdirSync(home), []);
  await run();
  const path = file();
  await execute('sh', ['-c', 'rm "$0" && mkdir -p "$0/in-the-way"', path]);
  t.is(await run(), 'one compiled');
  t.deepEqual(list(), [path], `no temporary file stays in ${folder}`);
});

test('each build has its own file; the newest four are kept, and no abandoned one', async (t) => {
  const { bundle, folder, list, run } = install(t);
  await run();
  mkdirSync(join(folder, '0.10.0/part'), { recursive: true });
  for (const name of ['a', 'b', 'killed.tmp', 'running.tmp']) writeFileSync(join(folder, name), '');
  for (const name of ['0.10.0', 'killed.tmp']) utimesSync(join(folder, name), 1, 1);
  writeFileSync(join(bundle, 'code-id'), 'next\n');
  t.is(await run(), 'one compiled');
  const names = list().map((path) => path.slice(folder.length + 1).replace(/-v\d.*/, ''));
  t.deepEqual(names.sort(), ['a', 'b', 'build', 'next', 'running.tmp']);
});

test("services leave nothing, and Node's variables move or disable the cache", async (t) => {
  const { home, run } = install(t);
  await run({}, 'serve');
  await run({ NODE_DISABLE_COMPILE_CACHE: '1' });
  const shared = { NODE_COMPILE_CACHE: temporaryFolder(t) };
  await run(shared);
  t.is(await run({ ...shared, HOME: temporaryFolder(t) }), 'one cached');
  t.deepEqual(readdirSync(home), []);
});

test('a real command adds its code once, and prints the same with it', async (t) => {
  const cache = temporaryFolder(t);
  const run = (...words: string[]) => quorate(words, '', { NODE_COMPILE_CACHE: cache });
  const inspect = () => statSync(join(cache, 'quorate', readdirSync(join(cache, 'quorate'))[0] ?? ''));
  const help = await run('--help');
  const first = inspect();
  await run('completion', 'bash');
  const second = inspect();
  t.true(second.size > first.size);
  t.deepEqual(await run('--help'), help);
  t.is(inspect().ino, second.ino);
});
