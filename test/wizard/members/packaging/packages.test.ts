import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import {
  externalPackageNames,
  readManifest,
  resolveDependencies,
} from '../../../../wizard/members/packaging/packages.ts';
import { temporaryFolder } from '../../../support/folders.ts';

const manifests: Readonly<Record<string, { dependencies?: string[]; optionalDependencies?: string[] }>> = {
  app: { dependencies: ['db'], optionalDependencies: ['token'] },
  db: { dependencies: ['codec'], optionalDependencies: ['db-linux-x64', 'db-darwin-arm64'] },
  codec: { optionalDependencies: ['fast'] },
  fast: { optionalDependencies: ['fast-linux-x64'] },
  token: {},
  'db-linux-x64': {},
  'fast-linux-x64': {},
};

/** Installs the packages as pnpm does: each can resolve only its own dependencies. Returns the folder of `app`. */
function install(t: ExecutionContext, without: string): string {
  const store = temporaryFolder(t);
  const folderOf = (name: string): string => join(store, name, 'node_modules', name);
  const installed = Object.keys(manifests).filter((name) => name !== without);
  const ranges = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, '*']));
  for (const name of installed) {
    const { dependencies = [], optionalDependencies = [] } = manifests[name] ?? {};
    const manifest = { name, dependencies: ranges(dependencies), optionalDependencies: ranges(optionalDependencies) };
    mkdirSync(folderOf(name), { recursive: true });
    writeFileSync(join(folderOf(name), 'package.json'), JSON.stringify(manifest));
    for (const other of [...dependencies, ...optionalDependencies].filter((each) => installed.includes(each)))
      symlinkSync(folderOf(other), join(dirname(folderOf(name)), other));
  }
  return folderOf('app');
}

/** The package that is not installed, and the release's packages or the error. */
const installations = [
  ['db-darwin-arm64', 'db token codec db-linux-x64 fast fast-linux-x64'],
  ['token', 'db codec db-linux-x64 fast fast-linux-x64'],
  ['fast-linux-x64', 'db token codec db-linux-x64 fast'],
  ['db', /app lacks db$/],
  ['codec', /db lacks codec$/],
  ['db-linux-x64', /db lacks its native code$/],
] as const;

for (const [without, expected] of installations)
  test(`the packages of a release from an installation without ${without}`, (t) => {
    const root = install(t, without);
    const resolve = (): string =>
      resolveDependencies(root, ['db', 'token'])
        .map(({ destination }) => destination.replace('node_modules/', ''))
        .join(' ');
    if (typeof expected === 'string') t.is(resolve(), expected);
    else t.throws(resolve, { code: 'engine-missing', message: expected });
  });

test('the bundle loads native code only through packages that package.json declares, as pnpm requires', (t) => {
  const { dependencies, optionalDependencies } = readManifest('.');
  const declared = Object.keys({ ...dependencies, ...optionalDependencies });
  t.deepEqual(
    externalPackageNames('.').filter((name) => !declared.includes(name)),
    [],
  );
  t.notRegex(readFileSync('dist/metafile.json', 'utf8'), /-linux-(x64|arm64)|\.node"/);
});
