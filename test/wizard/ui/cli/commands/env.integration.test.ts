import { spawnSync } from 'node:child_process';
import { appliedCluster } from '../../../../support/local-cluster.ts';
import { main } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';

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
