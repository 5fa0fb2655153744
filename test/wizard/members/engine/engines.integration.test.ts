import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get } from 'node:https';
import { basename, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { readMemberConfig } from '../../../../cluster/config/index.ts';
import { readInitialAccess } from '../../../../cluster/member/initial-access.ts';
import { applyArtifacts } from '../../../../wizard/artifacts/apply.ts';
import { desiredArtifacts } from '../../../../wizard/artifacts/desired.ts';
import type { Plan } from '../../../../wizard/plan/plan.ts';
import { engineNames } from '../../../../wizard/plan/values.ts';
import { etcdctlFor, runEtcdctl } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { samplePlan } from '../../../support/plans.ts';
import { freePort } from '../../../support/ports.ts';
import { requires } from '../../../support/required-tools.ts';
import { until } from '../../../support/wait.ts';
import { testWorkspace } from '../../../support/workspace.ts';
import { verified } from '../../../templates/systemd.ts';

// What apply writes is read by those it is for.

async function applied(t: ExecutionContext, plan: Plan): Promise<string> {
  const dir = join(temporaryFolder(t), "it's a folder");
  await applyArtifacts(testWorkspace(dir, plan));
  return dir;
}

/** The variables that a shell has after sourcing a file. */
function variables(content: string): Record<string, string> {
  const output = execFileSync('env', ['-i', 'sh', '-c', `set -a\n${content}\nenv -0`], { encoding: 'utf8' });
  return Object.fromEntries(
    output
      .split('\0')
      .filter((line) => line.startsWith('ETCD_'))
      .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
  );
}

for (const run of ['local', 'systemd'] as const) {
  test(`a member of the included engine understands every setting that apply writes for run ${run}`, (t) => {
    for (const artifact of desiredArtifacts(samplePlan('included', run, 5), "/srv/it's a folder")) {
      if (artifact.kind !== 'file' || !artifact.path.endsWith('member.env')) continue;
      const { config, warnings } = readMemberConfig([], variables(artifact.content));
      t.deepEqual(warnings, []);
      t.true(config.clientCertAuth);
      t.is(config.initialCluster.length, 5);
    }
  });
}

test('a member of the included engine reads the users and roles that apply writes', async (t) => {
  const dir = await applied(t, samplePlan('included', 'local', 1));
  const access = await readInitialAccess(join(dir, 'members/m1/etc/quorate/initial-access.json'));
  t.true(access.enable);
  t.deepEqual(
    access.users.map(({ name, roles }) => [name, roles]),
    [
      ['root', ['root']],
      ['app', ['app-writer']],
      ['odd', ['odd']],
      ['backup', ['root']],
    ],
  );
  const [, odd] = access.roles;
  t.deepEqual(
    odd?.permissions.map(({ key, end }) => [Buffer.from(key).toString('hex'), Buffer.from(end ?? []).toString('hex')]),
    [
      ['7f', '80'],
      ['7e', '00'],
    ],
  );
});

for (const engine of engineNames) {
  requires('systemd-analyze').test(`systemd accepts the units of engine ${engine} without warnings`, (t) => {
    const artifacts = desiredArtifacts(samplePlan(engine, 'systemd', 1), '/srv/quorate');
    const units = artifacts.flatMap((artifact) =>
      artifact.kind === 'file' && artifact.path.includes('/systemd/')
        ? [[basename(artifact.path), artifact.content]]
        : [],
    );
    t.is(units.length, 4);
    t.deepEqual(verified(Object.fromEntries(units)), { status: 0, said: '' });
  });
}

async function localPlan(): Promise<Plan> {
  const plan = samplePlan('etcd', 'local', 3);
  const members = await Promise.all(
    plan.members.map(async (member) => ({ ...member, clientPort: await freePort(), peerPort: await freePort() })),
  );
  return { ...plan, members };
}

requires('etcd', 'etcdctl').test(
  "etcd and etcdctl work with the generated settings, and the peer port rejects a user's certificate",
  async (t) => {
    const plan = await localPlan();
    const dir = await applied(t, plan);
    for (const { name } of plan.members) {
      const script = 'set -a; . "$0"; exec etcd';
      const child = spawn('sh', ['-c', script, join(dir, 'members', name, 'etc/quorate/member.env')], {
        stdio: 'ignore',
      });
      t.teardown(async () => {
        child.kill('SIGKILL');
        if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
      });
    }
    const kitOf = (name: string) => ({ kit: { folder: join(dir, 'users', name), name } });
    await until('three members are healthy', async () => {
      const { stdout, stderr } = await runEtcdctl(kitOf('root'), 'endpoint', 'health');
      return /(is healthy[\s\S]*){3}/.test(stdout + stderr);
    });
    t.is(await etcdctlFor(kitOf('app'))('put', '/app/hello', 'world'), 'OK\n');
    t.is(await etcdctlFor(kitOf('root'))('get', '--print-value-only', '/app/hello'), 'world\n');

    // One authority signs users and members: a user's certificate must not do for a peer's.
    const asPeer = (folder: string, name: string): Promise<number | undefined> =>
      peerAnswer(plan, join(dir, folder), name);
    t.is(await asPeer('members/m2/etc/quorate', 'peer'), 200);
    await t.throwsAsync(asPeer('users/root', 'root'));
  },
);

/** The status with which the first member's peer port answers whoever has this certificate. */
async function peerAnswer(plan: Plan, folder: string, name: string): Promise<number | undefined> {
  const read = (file: string): Buffer => readFileSync(join(folder, file));
  const request = get({
    host: '127.0.0.1',
    port: plan.members[0]?.peerPort,
    path: '/members',
    ca: read('ca.crt'),
    cert: read(`${name}.crt`),
    key: read(`${name}.key`),
    agent: false,
  });
  const [response] = await once(request, 'response');
  response.resume();
  return response.statusCode;
}
