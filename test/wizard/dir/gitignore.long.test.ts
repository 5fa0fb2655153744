import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { exits } from '../../support/kit-copies.ts';
import { appliedCluster, plannedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';

const git = requires('git');
const environment = { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' };
const gitIn = (cwd: string, ...args: readonly string[]): string =>
  execFileSync('git', args, { cwd, env: environment, encoding: 'utf8', stdio: 'pipe' });

function staged(repository: string): readonly string[] {
  gitIn(repository, 'add', '-A');
  return gitIn(repository, 'ls-files').trim().split('\n');
}

git.test('git adds only the plan of a DIR in a repository', async (t) => {
  const cluster = await plannedCluster(t);
  const repository = dirname(cluster.dir);
  gitIn(repository, 'init');
  await exits(t, cluster, 0, 'init', '--yes');
  await exits(t, cluster, 0, 'snapshot', 'save', cluster.at('backup.db'));
  await exits(t, cluster, 0, 'cert', 'rotate-ca');
  t.deepEqual(staged(repository), ['quorate/.gitignore', 'quorate/quorate.yaml']);
});

git.test("the user's files stay visible to git if DIR is the root of a repository", async (t) => {
  const cluster = await plannedCluster(t);
  gitIn(cluster.dir, 'init');
  mkdirSync(cluster.at('my copies'));
  cluster.writePlan((text) => `${text}portal: { host: localhost }\nupkeep: { backups: { folder: my copies } }\n`);
  await exits(t, cluster, 0, 'apply');
  await exits(t, cluster, 0, 'up', '-d');
  await exits(t, cluster, 0, 'kubeadm');
  await exits(t, cluster, 0, 'cert', 'issue', 'metrics-client', 'scraper');
  await exits(t, cluster, 0, 'upkeep');
  await exits(t, cluster, 0, 'user', 'remove', 'app', '--yes');
  await exits(t, cluster, 0, 'cert', 'rotate-ca');
  mkdirSync(cluster.at('docs/users'), { recursive: true });
  writeFileSync(cluster.at('docs/users/README.md'), '');
  t.deepEqual(staged(cluster.dir), ['.gitignore', 'docs/users/README.md', 'quorate.yaml']);
});

for (const [what, own, isLink] of [
  ['other patterns, and no final line break', '*.log', false],
  ['a negation that would include the keys', '*\n!*/\n!*.key\n!*.yaml\n!.gitignore\n', false],
  ['a link, which git does not follow', '*.log\n', true],
] as const)
  git.test(`the missing patterns are appended once to the user's own .gitignore: ${what}`, async (t) => {
    const cluster = await plannedCluster(t);
    const path = cluster.at('.gitignore');
    gitIn(cluster.dir, 'init');
    writeFileSync(isLink ? cluster.at('../shared-ignore') : path, own);
    if (isLink) symlinkSync('../shared-ignore', path);
    writeFileSync(cluster.at('notes.log'), '');
    await exits(t, cluster, 0, 'apply');
    t.deepEqual(staged(cluster.dir), ['.gitignore', 'quorate.yaml']);
    const text = readFileSync(path, 'utf8');
    t.true(text.startsWith(own));
    await exits(t, cluster, 0, 'apply');
    t.is(readFileSync(path, 'utf8'), text);
  });

git.test('a DIR without .gitignore is up to date, and gets one when it is used', async (t) => {
  const cluster = await appliedCluster(t);
  const path = join(cluster.dir, '.gitignore');
  for (const command of [['apply'], ['up', '-d']]) {
    rmSync(path);
    await exits(t, cluster, 0, 'plan');
    t.false(existsSync(path));
    await exits(t, cluster, 0, ...command);
    t.true(existsSync(path));
  }
});

git.test('keys that git already tracks are reported', async (t) => {
  const cluster = await appliedCluster(t);
  rmSync(cluster.at('.gitignore'));
  gitIn(dirname(cluster.dir), 'init');
  staged(dirname(cluster.dir));
  t.regex((await exits(t, cluster, 0, 'apply')).stderr, /^warning: git tracks keys .*cert rotate-ca --new-keys/m);
});
