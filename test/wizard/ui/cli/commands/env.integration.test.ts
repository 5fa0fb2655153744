import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { temporaryFolder } from '../../../../support/folders.ts';
import { appliedCluster } from '../../../../support/local-cluster.ts';
import { main } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { shared } from '../../../../support/shared-fixture.ts';

for (const [shell, status] of [
  ['sh', '$?'],
  ['bash', '$?'],
  ['zsh', '$?'],
  ['fish', '$status'],
] as const)
  requires(shell).test(`a failed env makes eval fail, and ends the previous sign-in: ${shell}`, async (t) => {
    const { dir } = await appliedCluster(t);
    const lines = ['', 'typo', 'app', 'app --typo'].map(
      (words) => `eval "$(${process.execPath} ${main} env ${words})"; echo "${status}"; basename "/$ETCDCTL_KEY"`,
    );
    const env = { ...process.env, QUORATE_DIR: dir };
    const { stdout, stderr } = spawnSync(shell, ['-c', lines.join('\n')], { env, encoding: 'utf8' });
    t.is(stdout.replaceAll('\n', ' '), '0 root.key 1 / 0 app.key 1 / ', stderr);
  });

const inOddFolder = shared(async (t) => {
  const cluster = await appliedCluster(t, { dir: join(temporaryFolder(t), "a\\\\b\n# it's $HOME\\") });
  return { key: cluster.at('users/app/app.key'), script: (await cluster.run(['env', 'app'])).stdout };
});

for (const shell of ['sh', 'bash', 'zsh', 'fish'])
  requires(shell).test(`env keeps the line breaks and backslashes of a path: ${shell}`, async (t) => {
    const { key, script } = await inOddFolder(t);
    const env = { ...process.env, SCRIPT: script };
    const ran = spawnSync(shell, ['-c', 'eval "$SCRIPT"; printenv ETCDCTL_KEY'], { env, encoding: 'utf8' });
    t.deepEqual([ran.stdout, ran.stderr], [`${key}\n`, '']);
  });
