import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { keepOutOfGit, refuseGitPaths } from '../../../wizard/dir/secret-outputs.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { exits } from '../../support/kit-copies.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { quorate } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';

const git = requires('git');
const env = { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' };
const gitIn = (cwd: string, ...args: readonly string[]): string =>
  execFileSync('git', args, { cwd, env, encoding: 'utf8', stdio: 'pipe' });

git.test('no command leaves a secret where git add -A takes it', async (t) => {
  const cluster = await appliedCluster(t);
  const repository = dirname(cluster.dir);
  gitIn(repository, 'init');
  const run = (code: number, line: string) => exits(t, cluster, code, ...line.replace('@', repository).split(' '));
  await run(0, 'up -d');
  writeFileSync(cluster.at('access.yaml'), 'access: { users: [{ name: pat, roles: [root], password: true }] }\n');
  for (const line of [
    'snapshot save @/backup.db',
    'user export app --out @/app.tar.gz',
    'user export app --out @/app.zip',
    'user request joe --out @',
    'cert export app --out @',
    'cert export app --format k8s-secret --out @',
    'cert issue server lb.example --out @',
    'monitoring @',
    `access apply --yes --file ${cluster.at('access.yaml')} --passwords @/passwords.txt`,
  ])
    t.regex((await run(1, line)).stderr, /the git repository .* would take it\nhint: .*\.gitignore/, line);

  t.is(dirname((await run(0, 'snapshot save')).stdout), cluster.at('backups/saved'));
  for (const _ of [1, 2]) t.is((await run(0, 'user export app')).stdout, `${cluster.at('exports/app.tar.gz')}\n`);
  const [, passphrase] = /packed kit: (\S+)/.exec((await run(0, 'user export app --out @/app.kit')).stderr) ?? [];
  const unpack = ['user', 'kit', join(repository, 'app.kit'), '--passphrase-env', 'QUORATE_KIT'];
  const unpacked = await quorate([...unpack, '--out', join(repository, 'kit')], '', { QUORATE_KIT: passphrase });
  t.is(unpacked.code, 0, unpacked.stderr);
  for (const line of [
    'user export app --out @/kits/app.zip',
    'user export root --out @/kits/root.zip',
    'user request joe --out @/request',
    'cert export app --out @/pem',
    'cert export app --format fullchain --out @/app.pem',
    'cert issue server lb.example --out @/lb',
    'monitoring @/prometheus',
    'monitoring @/prometheus',
  ])
    await run(0, line);
  gitIn(repository, 'add', '-A');
  const staged = gitIn(repository, 'ls-files').trim().split('\n');
  t.deepEqual(
    staged.filter((path) => !path.startsWith('prometheus/') || path.endsWith('.key')),
    ['app.kit', 'app.pem', 'quorate/.gitignore', 'quorate/quorate.yaml'],
  );
});

function repositoryWith(t: ExecutionContext, ignored: string): string {
  const repository = temporaryFolder(t);
  gitIn(repository, 'init');
  writeFileSync(join(repository, '.gitignore'), ignored);
  return repository;
}

const isRefused = (path: string): Promise<boolean> =>
  refuseGitPaths([path]).then(
    () => false,
    (error) => error.code === 'files-refused',
  );

git.test('a path is refused exactly if git would take it', async (t) => {
  const repository = repositoryWith(t, '*.db\n/private\n');
  const outside = temporaryFolder(t);
  symlinkSync(repository, join(outside, 'link'));
  symlinkSync(outside, join(repository, 'out'));
  writeFileSync(join(repository, 'tracked.db'), '');
  gitIn(repository, 'add', '--force', 'tracked.db');
  mkdirSync(join(repository, 'inner'));
  gitIn(join(repository, 'inner'), 'init');
  // As in a hook of another repository.
  process.env.GIT_DIR = join(repository, 'inner/.git');
  for (const [path, expected] of [
    [`${repository}/a.key`, true],
    [`${repository}/a.db`, false],
    [`${repository}/:a *.db`, false],
    [`${repository}/private/new/a.key`, false],
    [`${repository}/tracked.db`, true],
    [`${repository}/inner/a.db`, true],
    [`${repository}/out/a.key`, false],
    [`${outside}/link/a.key`, true],
    [`${outside}/a.key`, false],
  ] as const)
    t.is(await isRefused(path), expected, path);
});

git.test('without git, only a plainly ignored path in a repository is accepted', async (t) => {
  const repository = repositoryWith(t, '/private\n');
  process.env.PATH = temporaryFolder(t);
  t.true(await isRefused(join(repository, 'a.key')));
  t.false(await isRefused(join(repository, 'private/a.key')));
  await keepOutOfGit([join(repository, 'new/a.key')]);
  t.true(existsSync(join(repository, 'new/.gitignore')));
});
