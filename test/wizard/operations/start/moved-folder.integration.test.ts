import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { defaultKeyType } from '#pki';
import { readProcessEnv } from '../../../../wizard/dir/process-identity.ts';
import { stopAllMembers } from '../../../../wizard/members/runtime/local/member-process.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { runHere } from '../../../support/quorate.ts';

/** Changes a line of a pid file: 1 is the host, 2 the boot and the tick of the start. */
function rewritePid({ at }: TestCluster, member: string, line: 1 | 2, change: (text: string) => string): void {
  const lines = readFileSync(at(`run/${member}.pid`), 'utf8').split('\n');
  writeFileSync(at(`run/${member}.pid`), lines.with(line, change(lines[line] ?? '')).join('\n'));
}

test('after DIR was moved, up restarts the members in the new folder, and kits name it', async (t) => {
  const cluster = await appliedCluster(t, { keyType: defaultKeyType });
  const dir = `${cluster.dir}-moved`;
  t.teardown(() => stopAllMembers(dir));
  t.is((await cluster.run(['up', '-d'])).code, 0);
  renameSync(cluster.dir, dir);
  t.regex(
    (await runHere(['status', '--dir', dir])).stderr,
    /-moved: moved from .*\nhint: quorate up --detach --dir .*-moved\n/,
  );
  const { found } = JSON.parse((await runHere(['doctor', '--json', '--dir', dir])).stdout);
  t.deepEqual(
    found.map(({ code, what }: Record<string, string>) => [code, what]),
    [['folder-moved', `moved from ${cluster.dir}, and its files still refer to that folder`]],
  );
  const up = await runHere(['up', '-d', '--dir', dir]);
  t.is(up.code, 0, up.stderr);
  t.regex(up.stderr, /restarted with their present settings: m1\n/);
  const pid = Number(readFileSync(`${dir}/run/m1.pid`, 'utf8').split('\n')[0]);
  t.is(readProcessEnv(pid, 'ETCD_DATA_DIR'), `${dir}/data/m1`);
  t.regex(readFileSync(`${dir}/users/app/app.env`, 'utf8'), new RegExp(`ETCDCTL_KEY=.*${dir}/users/app/app.key`));
  t.is((await runHere(['plan', '--dir', dir])).code, 0);
  t.notRegex((await runHere(['up', '-d', '--dir', dir])).stderr, /restarted/);
});

test('a member that runs is still known after its host was renamed', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  rewritePid(cluster, 'm1', 1, () => 'the-old-name');
  t.regex((await cluster.run(['down'])).stderr, /^stopped m1; its data is kept\n/);
});

test('status says that members ended with a restart of the machine, and what starts them now and at every boot', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  await cluster.kill('m1');
  const killed = await cluster.run(['status']);
  t.regex(killed.stdout, /^demo \(included\): not running\n[\s\S]*m1 +not running .*\nm1:.* killed/);
  t.true(killed.stderr.endsWith(`hint: quorate up --detach --dir ${cluster.dir}\n`), killed.stderr);
  rewritePid(cluster, 'm1', 2, (started) => started.replace(/^[^:]+/, 'an-earlier-boot'));
  const restarted = await cluster.run(['status']);
  t.regex(restarted.stdout, /m1 +not running .*\nm1:.* exited when this machine was restarted\n/);
  const line = /^@reboot (.* up --detach --dir .*)$/m.exec(restarted.stderr)?.[1] ?? '';
  t.true(line.startsWith(process.execPath));
});
