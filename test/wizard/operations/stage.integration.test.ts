// All commands take the same cluster to be new. test/commands/states.long.test.ts runs each of them in every stage.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { formatPermissions } from '../../../wizard/access/format-keys.ts';
import { readRolePermissions } from '../../../wizard/members/client/permissions.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { appliedCluster, rootClient } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { runHere } from '../../support/quorate.ts';

/** The files of an etcd for a host that this machine can't reach. */
async function writtenForHosts(t: ExecutionContext) {
  const dir = join(temporaryFolder(t), 'quorate');
  const read = (path: string): string => readFileSync(join(dir, path), 'utf8');
  async function run(expected: number, line: string): Promise<string> {
    const { code, stdout, stderr } = await runHere([...line.split(' '), '--yes', '--dir', dir]);
    t.is(code, expected, `${line}: ${stderr}`);
    return stdout + stderr;
  }
  const record = (sections: object): void =>
    writeFileSync(join(dir, 'state.json'), JSON.stringify({ ...JSON.parse(read('state.json')), ...sections }));
  await run(0, 'init 10.0.0.1 --files-only --engine etcd --set upkeep.onHosts=false --key-type ecdsa-p256');
  return { dir, read, run, record };
}

test.serial('a member of a cluster that was never installed is added and removed in the files', async (t) => {
  const { dir, read, run } = await writtenForHosts(t);
  t.regex(await run(0, 'member add m2 10.0.0.2'), /added m2 to the plan.*deploy --script/s);
  for (const name of ['m1', 'm2']) {
    const settings = read(`members/${name}/etc/quorate/member.env`);
    t.regex(settings, /^ETCD_INITIAL_CLUSTER=.*m1=.*m2=/m);
    t.notRegex(settings, /existing/);
  }
  t.regex(await run(1, 'member replace m2'), /is new, so m2 has no data to replace/);
  await run(0, 'member remove m1');
  t.notRegex(read('members/m2/etc/quorate/member.env'), /m1=/);
  t.false(existsSync(join(dir, 'members/m1')));
  t.regex(await run(1, 'member remove m2'), /m2 is the only member/);
  await run(0, 'plan');
});

test.serial('local members that were added before the first start found the cluster together', async (t) => {
  const cluster = await appliedCluster(t, { keyType: 'ecdsa-p256' });
  const added = await cluster.run([
    'member',
    'add',
    'm2',
    `127.0.0.1:${await freePort()},${await freePort()}`,
    '--json',
  ]);
  t.is(added.code, 0, added.stderr);
  t.deepEqual(JSON.parse(added.stdout), { name: 'm2', state: 'planned' });
  t.is(cluster.pid('m1'), undefined);
  t.like(await cluster.run(['up', '--detach']), { code: 0 });
  const { members } = JSON.parse((await cluster.run(['member', 'list', '--json'])).stdout);
  t.like(members, [{ learner: false }, { learner: false }]);
});

test.serial('--set only writes the files of a cluster that was never installed, as an edit does', async (t) => {
  const { read, run } = await writtenForHosts(t);
  t.notRegex(await run(0, 'apply --set MemoryMax=2G'), /restart/);
  t.regex(read('applied.yaml'), /MemoryMax: 2G/);
});

test.serial('a cluster is not new once installers may have been run, although they are deleted', async (t) => {
  const { dir, run } = await writtenForHosts(t);
  const folder = join(dir, '../installers');
  await run(0, `deploy --script ${folder}`);
  rmSync(folder, { recursive: true });
  t.regex(await run(2, 'cert revoke app'), /not verified/);
  for (const line of ['member add m2 10.0.0.2', 'member replace m1'])
    t.regex(await run(1, line), /their installers may have been run/);
});

test.serial('a cluster that has been seen to run needs its store for a grant', async (t) => {
  const { read, run, record } = await writtenForHosts(t);
  record({ hasRun: true });
  await run(1, 'role grant app-writer --read /secret/');
  t.notRegex(read('quorate.yaml'), /secret/);
});

test.serial('an adopted cluster is not new, although its members are silent', async (t) => {
  const { run, record } = await writtenForHosts(t);
  record({ adoptedMembers: ['m1'] });
  t.notRegex(await run(1, 'status'), /not installed yet/);
});

test.serial('access is changed in the plan of a new cluster, and apply --yes starts it with that', async (t) => {
  const cluster = await appliedCluster(t, { keyType: 'ecdsa-p256' });
  const lines = [
    ...['role add ops --read /ops/', 'role grant ops --read /more/', 'role revoke ops --read /ops/'],
    ...['user add ann --role writer', 'user grant ann ops', 'user revoke ann writer'],
    ...['user grant ann --read /a/ --read /b/', 'user revoke ann --read /a/'],
    ...['user remove app', 'role remove writer'],
  ];
  for (const line of lines) {
    const { code, stderr } = await cluster.run([...line.split(' '), '--yes']);
    t.is(code, 0, `${line}: ${stderr}`);
  }
  t.is(cluster.pid('m1'), undefined);
  t.like(await cluster.run(['apply', '--yes']), { code: 0 });
  const root = rootClient(t, cluster, cluster.members);
  t.deepEqual(await root.auth.userList(), ['ann', 'root']);
  const allowed = await readRolePermissions(root, await root.auth.userGet('ann'), AbortSignal.timeout(30_000));
  t.deepEqual(formatPermissions(allowed), ['read prefix /b/', 'read prefix /more/']);
  t.like(await cluster.run(['down']), { code: 0 });
  t.like(await cluster.run(['user', 'revoke', 'ann', 'ops']), { code: 1 });
  t.like(await cluster.run(['apply', '--yes']), { code: 0 });
  t.not(cluster.pid('m1'), undefined);
});

test.serial('access is not said to have ended where the user may have installed the files', async (t) => {
  const { read, run } = await writtenForHosts(t);
  await run(0, 'user grant app --read /more/');
  t.regex(read('applied.yaml'), /\/more\//);
  for (const line of ['user revoke app --read /more/', 'user revoke app app-writer', 'user remove app'])
    await run(1, line);
});
