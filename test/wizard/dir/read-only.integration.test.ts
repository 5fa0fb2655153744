import { spawnSync } from 'node:child_process';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { temporaryFolder } from '../../support/folders.ts';
import { exits } from '../../support/kit-copies.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { mountNamespace, withMountNamespace } from '../../support/mounts.ts';
import { main } from '../../support/quorate.ts';

/** A command, its exit code and its output. */
const commands = [
  ['user list', 0, /^app /m],
  ['user show app', 0, /writer/],
  ['cert list', 0, /^\w+ +app +client/m],
  ['cert verify', 0, /checked: 0 errors, 0 warnings$/m],
  ['down', 1, /^error: cannot remove .*m1\.pid: the file system is read-only\nhint: mount it writable/m],
] as const;

withMountNamespace().test('commands that only read work on a read-only DIR, and others name the cause', async (t) => {
  const cluster = await appliedCluster(t);
  const temporary = temporaryFolder(t);
  // A member that was killed leaves its pid file, and a backup may lack LMDB's lock file.
  writeFileSync(cluster.at('run/m1.pid'), `${spawnSync('true').pid}\n${hostname()}\n1\n`);
  rmSync(cluster.at('pki/ledger.mdb-lock'));
  const script = 'mount --bind "$0" "$0" && mount -o remount,ro,bind "$0" && exec "$@" --dir "$0"';
  for (const [command, code, expected] of commands) {
    const words = [...mountNamespace, 'sh', '-c', script, cluster.dir, process.execPath, main, ...command.split(' ')];
    const env = { ...process.env, TMPDIR: temporary };
    const { status, stdout, stderr } = spawnSync('unshare', words, { encoding: 'utf8', env });
    t.is(status, code, `${command}: ${stderr}`);
    t.regex(stdout + stderr, expected);
  }
  t.deepEqual(
    readdirSync(temporary, { recursive: true }).filter((name) => name.includes('ledger')),
    [],
  );
  await exits(t, cluster, 0, 'down');
});
