import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { temporaryFolder } from '../support/folders.ts';
import { appliedCluster } from '../support/local-cluster.ts';
import { freePort } from '../support/ports.ts';
import { execute, executeOnline } from '../support/programs.ts';
import { eventually } from '../support/wait.ts';

const top = fileURLToPath(new URL('../../', import.meta.url));
const maxInstalledKilobytes = 58_000;

/** An empty folder in which the packed package was installed, as people install it. */
async function installed(t: ExecutionContext): Promise<string> {
  const folder = temporaryFolder(t);
  const { stdout } = await execute('npm', ['pack', '--ignore-scripts', '--pack-destination', folder], { cwd: top });
  const flags = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund', '--omit=dev'];
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  await executeOnline(['npm', 'install', ...flags, join(folder, stdout.trim())], folder);
  return folder;
}

/** A member of the installed program, without TLS. */
async function startMember(t: ExecutionContext, folder: string): Promise<string> {
  const [client, peer] = [await freePort(), await freePort()];
  const url = `http://127.0.0.1:${client}`;
  const flags = ['--data-dir', join(folder, 'data'), '--listen-client-urls', url, '--advertise-client-urls', url];
  const peerUrl = `http://127.0.0.1:${peer}`;
  const cluster = ['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl];
  const bin = join(folder, 'node_modules/.bin/quorate');
  const child = spawn(bin, ['serve', ...flags, ...cluster, '--initial-cluster', `default=${peerUrl}`]);
  t.teardown(async () => {
    child.kill('SIGKILL');
    if (child.exitCode === null) await once(child, 'exit');
  });
  await eventually('the member listens', () =>
    fetch(`${url}/version`).then(
      (response) => response.text(),
      () => undefined,
    ),
  );
  return url;
}

const program = `
import { connect, createAuthority, memberUnit, parseCertificateRequest, PkiError, type Issued } from 'quorate';

const now = new Date();
const authority = await createAuthority({ folder: 'pki', commonName: 'demo CA', keyType: 'ecdsa-p256', days: 30, now });
const issued: Issued = await authority.issue({
  profile: 'server', commonName: 'db1', names: ['db1.example.org'], days: 10, keyType: 'ecdsa-p256', now,
});
await authority.close();
console.log(issued.chainPem);

console.log(memberUnit({
  description: 'a member', documentation: 'https://example.org', command: ['/usr/bin/quorate', 'serve'],
  environmentFile: '/etc/member.env', user: 'member',
}));

const client = connect({ endpoints: [process.argv[2] ?? ''] });
await client.put('/app/hello', 'world', { timeoutMs: 20_000 });
const found = await client.get('/app/hello');
console.log('value:', Buffer.from(found?.value ?? []).toString());
client.close();

try {
  parseCertificateRequest(Buffer.from('nothing'), 'a.csr');
} catch (error) {
  if (error instanceof PkiError) console.log('code:', error.code);
}
`;

/** The examples of docs/reference/library.md, which form one program. */
const examples = [...readFileSync(join(top, 'docs/reference/library.md'), 'utf8').matchAll(/^```ts\n(.*?)^```$/gms)]
  .map(([, code]) => code)
  .join('\n');

/** The names in the `{ a, type B }` lists that `pattern` captures. */
const namesIn = (source: string, pattern: RegExp): string[] =>
  [...source.matchAll(pattern)].flatMap(([, list = '']) => list.match(/\w+(?=\s*(,|$))/g) ?? []).sort();

/** Runs the compiled examples as the page says, and compares their output with its `// prints:` comments. */
async function checkExamples(t: ExecutionContext, folder: string): Promise<void> {
  const cluster = await appliedCluster(t);
  const up = await cluster.run(['up', '--detach']);
  t.is(up.code, 0, up.stderr);
  await execute(join(folder, 'node_modules/.bin/quorate'), ['user', 'request', 'batch'], { cwd: folder });
  const args = ['-c', '. "$0" && exec "$1" examples.js', cluster.at('users/root/root.env'), process.execPath];
  const { stdout } = await execute('sh', args, { cwd: folder, timeout: 60_000 });
  t.deepEqual(stdout.trimEnd().split('\n'), examples.match(/(?<=\/\/ prints: ).*/g));
}

// The next test compiles with --noUnusedLocals, so an import alone is not enough.
test('every export of the library has an example in docs/reference/library.md', (t) => {
  const index = readFileSync(join(top, 'wizard/index.ts'), 'utf8');
  t.notRegex(index, /^export (?!(type )?\{)/m, 'this test only understands lists of exports');
  t.deepEqual(
    namesIn(examples, /^import (?:type )?\{([^}]*)\} from 'quorate'/gm),
    namesIn(index, /^export (?:type )?\{([^}]*)\}/gm),
  );
});

interface LockedPackage {
  readonly version: string;
  readonly dev?: true;
  readonly hasInstallScript?: true;
  readonly optionalDependencies?: object;
}

const hasNativeCode = ({ hasInstallScript, optionalDependencies = {} }: LockedPackage): boolean =>
  hasInstallScript ?? Object.keys(optionalDependencies).some((name) => name.includes('-linux-'));

test('packages with native code have the exact versions of the lock file', (t) => {
  const read = (file: string) => JSON.parse(readFileSync(join(top, file), 'utf8'));
  const { dependencies, optionalDependencies } = read('package.json');
  const declared = { ...dependencies, ...optionalDependencies };
  const locked = Object.entries<LockedPackage>(read('package-lock.json').packages);
  const native = locked.filter(([path, entry]) => path !== '' && !entry.dev && hasNativeCode(entry));
  // The install script of protobufjs only prints a notice.
  for (const [path, { version }] of native.filter(([each]) => !each.endsWith('/protobufjs')))
    t.is(declared[path.replace('node_modules/', '')], version, path);
});

test('the packed package is small, passes publint, and works as a typed library as documented', async (t) => {
  const folder = await installed(t);
  const home = join(folder, 'node_modules/quorate');
  const files = readdirSync(home, { recursive: true, encoding: 'utf8' });
  t.deepEqual(
    files.filter((file) => file.endsWith('.map') || file.includes('test')),
    [],
  );
  for (const file of [
    'README.md',
    'LICENSE',
    'docs/reference/commands.md',
    'dist/man/quorate.1',
    'dist/bundle/THIRD_PARTY_NOTICES.txt',
    'dist/bundle/sbom.cdx.json',
  ])
    t.true(existsSync(join(home, file)), file);
  const size = Number(execFileSync('du', ['-sk', folder], { encoding: 'utf8' }).split('\t')[0]);
  t.true(size < maxInstalledKilobytes, `${size} KB`);
  const { messages, pkg } = await publint({ pkgDir: home, pack: false });
  t.deepEqual(
    messages.map((message) => formatMessage(message, pkg)),
    [],
  );

  writeFileSync(join(folder, 'program.ts'), program);
  writeFileSync(join(folder, 'examples.ts'), examples);
  const typescript = createRequire(import.meta.url).resolve('typescript/package.json');
  const tsc = join(dirname(typescript), 'bin/tsc');
  // lmdb's own declarations have a mistake.
  const flags = [
    '--strict',
    '--noUnusedLocals',
    '--skipLibCheck',
    '--module',
    'nodenext',
    '--target',
    'es2023',
    '--types',
    'node',
    'program.ts',
    'examples.ts',
  ];
  const compiled = await execute(process.execPath, [tsc, ...flags], { cwd: folder }).catch((error) => error);
  t.is(compiled.stdout, '');
  const withLibraries = [tsc, '--noEmit', ...flags.filter((flag) => flag !== '--skipLibCheck')];
  const checked = await execute(process.execPath, withLibraries, { cwd: folder }).catch((error) => error);
  t.notRegex(checked.stdout, /^node_modules\/quorate\/dist/m);
  const url = await startMember(t, folder);
  const { stdout } = await execute(process.execPath, ['program.js', url], { cwd: folder });
  t.regex(stdout, /^-----BEGIN CERTIFICATE-----[\s\S]*\n\[Unit\]\nDescription=a member\n[\s\S]*\nvalue: world\ncode: /);
  await checkExamples(t, folder);
});
