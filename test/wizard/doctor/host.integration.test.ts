import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, utimesSync } from 'node:fs';
import { createServer } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import type { DoctorFinding } from '../../../wizard/doctor/finding.ts';
import { appliedCluster, plannedCluster, type TestCluster } from '../../support/local-cluster.ts';
import { mountNamespace, withMountNamespace } from '../../support/mounts.ts';
import { main } from '../../support/quorate.ts';
import { asRoot, requires } from '../../support/required-tools.ts';

// What is wrong with a folder and the machine that it is on, through the command.

/** Without the note about the fixture's P-256 CA. */
const codesOf = (stdout: string): string[] =>
  (JSON.parse(stdout) as { found: DoctorFinding[] }).found
    .filter(({ code }) => code !== 'ca-key-type')
    .map(({ code, where }) => `${code} ${where}`);

async function look(cluster: TestCluster): Promise<string[]> {
  const { stdout } = await cluster.run(['doctor', '--json']);
  // This machine may have any version of etcd.
  return codesOf(stdout).filter((code) => !/^(version-flawed|flaws-dated) /.test(code));
}

test('doctor reports a port in use and permissive file modes', async (t) => {
  const cluster = await appliedCluster(t);
  t.deepEqual(await look(cluster), ['store-unreachable the cluster']);
  const server = createServer((socket) => socket.destroy()).listen(cluster.members[0]?.clientPort, '127.0.0.1');
  t.teardown(() => server.close());
  chmodSync(cluster.at('pki'), 0o755);
  chmodSync(cluster.dir, 0o777);
  chmodSync(cluster.at('quorate.yaml'), 0o666);
  t.deepEqual((await look(cluster)).sort(), [
    `mode-differs ${cluster.at('pki')}`,
    'port-taken m1',
    'store-unreachable the cluster',
    `writable ${cluster.dir}`,
    `writable ${cluster.at('quorate.yaml')}`,
  ]);
});

asRoot().test('doctor reports a plan file that another user owns', async (t) => {
  const cluster = await appliedCluster(t);
  chownSync(cluster.at('quorate.yaml'), 65_534, 65_534);
  t.true((await look(cluster)).includes(`writable ${cluster.at('quorate.yaml')}`));
});

requires('etcd').test('doctor reports an etcd that started before its CA file changed', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd' });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.deepEqual(await look(cluster), []);
  const later = new Date(Date.now() + 1_000);
  utimesSync(cluster.at('members/m1/etc/quorate/ca.crt'), later, later);
  t.deepEqual(await look(cluster), ['authority-unread m1']);
});

const mounting = withMountNamespace();

/** After a shell's lines, which find DIR in $0 and may mount what only they see. */
function lookAfter(t: ExecutionContext, cluster: TestCluster, lines: string): string[] {
  const script = `set -e; ${lines}\n"$1" "$2" doctor --json --dir "$0" || test $? -le 2`;
  const all = [...mountNamespace, 'sh', '-c', script, cluster.dir, process.execPath, main];
  const { status, stdout, stderr } = spawnSync('unshare', all, { encoding: 'utf8' });
  t.is(status, 0, stderr);
  // This machine may have any version of etcd.
  return codesOf(stdout).filter((code) => !/^(version-flawed|flaws-dated) /.test(code));
}

mounting.test('doctor reports an almost full disk', async (t) => {
  const cluster = await appliedCluster(t);
  const lines =
    'mkdir /tmp/full; mount -t tmpfs -o size=4m tmpfs /tmp/full; cp -a "$0/." /tmp/full; mount --bind /tmp/full "$0"';
  const found = lookAfter(t, cluster, `mount -t tmpfs tmpfs /mnt; ${lines.replaceAll('/tmp/full', '/mnt/full')}`);
  t.deepEqual(found, [`disk-low ${cluster.dir}`, 'store-unreachable the cluster']);
});

mounting.test('doctor reports an installed unit that differs from the plan', async (t) => {
  const cluster = await plannedCluster(t);
  cluster.writePlan((text) =>
    text.replace('engine: included', 'engine: included, run: systemd').replaceAll('127.0.0.1', '10.0.0.1'),
  );
  t.is((await cluster.run(['apply'])).code, 0);
  const installed = '/etc/systemd/system/quorate.service';
  const found = lookAfter(
    t,
    cluster,
    `mkdir -p /etc/systemd/system; mount -t tmpfs tmpfs /etc/systemd/system; echo "[Service]" > ${installed}`,
  );
  t.true(found.includes(`unit-differs ${installed}`), found.join('\n'));
  const same = `mount -t tmpfs tmpfs /etc/systemd/system; cp "$0"/members/m1${installed} ${installed}`;
  t.false(lookAfter(t, cluster, same).some((each) => each.startsWith('unit-differs')));
});
