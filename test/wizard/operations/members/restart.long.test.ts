import { readFileSync, rmSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { applyArtifacts } from '../../../../wizard/artifacts/apply.ts';
import { readProcessEnv } from '../../../../wizard/dir/process-identity.ts';
import { rollOut, startsMember } from '../../../../wizard/members/rollout/rollout.ts';
import { changeScopes } from '../../../../wizard/members/runtime/driver.ts';
import { bothEngines } from '../../../support/engines.ts';
import { asUser, etcdctlFor } from '../../../support/etcdctl.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster, isAlive, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { testWorkspace } from '../../../support/workspace.ts';
import { readPlan } from '../../decisions/fixtures.ts';

const { serial: test } = requires('etcd', 'etcdctl');

const pidsOf = ({ members, pid }: TestCluster) => members.map(({ name }) => pid(name));

async function findLeader(cluster: TestCluster): Promise<string | undefined> {
  const leading = cluster.members.map(async ({ name, clientPort }) => {
    const output = await etcdctlFor(asUser(cluster, 'root', clientPort))('endpoint', 'status', '-w', 'fields');
    const [id, leader] = ['MemberID', 'Leader'].map((field) => new RegExp(`"${field}" : (\\d+)`).exec(output)?.[1]);
    return id === leader ? name : [];
  });
  return (await Promise.all(leading)).flat()[0];
}

async function restart(t: ExecutionContext, cluster: TestCluster, ...names: readonly string[]): Promise<string[]> {
  const { code, stdout, stderr } = await cluster.run(['restart', ...names, '--json']);
  t.is(code, 0, stderr);
  return JSON.parse(stdout).restarted;
}

/** @returns the fewest members that were running at any moment of the work */
async function countRunningDuring(cluster: TestCluster, work: () => Promise<unknown>): Promise<number> {
  let fewest = cluster.members.length;
  const count = (): number => pidsOf(cluster).filter((pid) => pid !== undefined && isAlive(pid)).length;
  const timer = setInterval(() => {
    fewest = Math.min(fewest, count());
  }, 10);
  await work().finally(() => clearInterval(timer));
  return fewest;
}

for (const engine of bothEngines)
  test(`${engine}: restart keeps the quorum, and applies no edit`, async (t) => {
    const cluster = await appliedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
    await cluster.run(['up', '--detach']);
    cluster.writePlan((text) => text.replace(`engine: ${engine}`, '$&, settings: { max-request-bytes: 1000 }'));
    const [before, leader] = [pidsOf(cluster), await findLeader(cluster)];
    const fewest = await countRunningDuring(cluster, async () => t.is((await restart(t, cluster)).at(-1), leader));
    t.is(fewest, 2);
    t.false(pidsOf(cluster).some((pid) => before.includes(pid)));

    await cluster.kill('m3');
    const survivor = cluster.pid('m1');
    t.like(await cluster.run(['restart', 'm1']), { code: 1 });
    t.is(cluster.pid('m1'), survivor);
    t.deepEqual(await restart(t, cluster, 'm1', 'm3', 'm1'), ['m3', 'm1']);
    for (const { clientPort } of cluster.members)
      t.is(await etcdctlFor(asUser(cluster, 'app', clientPort))('put', '/app/a', 'x'.repeat(2000)), 'OK\n');
  });

for (const engine of bothEngines)
  test(`${engine}: down and up take names, and down keeps the quorum`, async (t) => {
    endsBroken(t, 'm2 has lost its data');
    const cluster = await appliedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
    const run = async (line: string, code: number, running: string, said = /^/): Promise<void> => {
      const ended = await cluster.run(line.split(' '));
      t.is(ended.code, code, `${line}: ${ended.stderr}`);
      t.regex(ended.stderr, said, line);
      t.is(
        cluster.members.flatMap(({ name }) => (cluster.pid(name) === undefined ? [] : name)).join(' '),
        running,
        line,
      );
    };
    const put = () => etcdctlFor(asUser(cluster, 'app', cluster.members[0]?.clientPort))('put', '/app/a', '1');
    await run('up -d m1 m2', 1, '', /2 of 3 members can run, but 3 are needed/);
    await run('up -d', 0, 'm1 m2 m3');
    await run('down m2 m3', 1, 'm1 m2 m3', /needs some of m2, m3 for its quorum/);
    await run('down m3', 0, 'm1 m2', /^stopped m3; its data is kept\n.*quorate up --detach m3 /s);
    await run('down m3', 0, 'm1 m2', /^m3 was not running\n$/);
    await run('down m2 --yes', 1, 'm1 m2', /without m3, the cluster needs m2 .*\nhint: .*quorate down m2 --force/);
    t.is(await put(), 'OK\n');
    if (engine === 'etcd') await run('cert revoke app --yes', 2, 'm1 m2', /a restart without m3 could lose the quorum/);
    await run('down m2 --force', 0, 'm1');
    await run('down m1', 0, '');
    await run('up -d m1', 1, '', /1 of 3 members can run, but 2 are needed/);
    await run('up -d m1 m3', 0, 'm1 m3', /^demo is running with 2 of 3 members: started m1, m3$/m);

    const others = [cluster.pid('m1'), cluster.pid('m3')];
    cluster.writePlan((text) => text.replace(`engine: ${engine}`, '$&, settings: { snapshot-count: 4321 }'));
    await run('up -d m2', 0, 'm1 m2 m3');
    t.deepEqual([cluster.pid('m1'), cluster.pid('m3')], others, 'an edit restarts no other member');
    await run('down m2', 0, 'm1 m3');
    rmSync(cluster.at('data/m2'), { recursive: true });
    await run('up -d m2', 1, 'm1 m3', /member m2 is unavailable/);
  });

test('restart and down stop no member while running members are slow to respond', async (t) => {
  endsBroken(t, 'm3 stays down');
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p256' });
  await cluster.run(['up', '--detach']);
  const before = pidsOf(cluster);
  const slow = before.slice(1).map(Number);
  for (const pid of slow) process.kill(pid, 'SIGSTOP');
  t.teardown(() => {
    for (const pid of slow.filter(isAlive)) process.kill(pid, 'SIGCONT');
  });
  const checkRestartIsRefused = async (): Promise<void> => {
    const { code, stderr } = await cluster.run(['restart']);
    t.is(code, 1, stderr);
    t.regex(stderr, /no majority of the members is known to serve/);
  };

  // `restart` has a second check, so only the rollout itself shows what other commands would do.
  const plan = readPlan(cluster.dir);
  const request = { members: plan.members, scopes: new Set(changeScopes), restart: 'settings' } as const;
  const [{ phases }] = await Promise.all([
    rollOut(testWorkspace(cluster.dir, plan), request, { dryRun: true }),
    checkRestartIsRefused(),
  ]);
  t.deepEqual(phases.flat().filter(startsMember), []);
  t.like(await cluster.run(['down', 'm1', 'm2']), { code: 1 });
  t.deepEqual(pidsOf(cluster), before);

  // Without m3, a rollout would restart the other two together.
  await cluster.kill('m3');
  await checkRestartIsRefused();
  t.deepEqual(pidsOf(cluster), before);
});

test('a single member is restarted with a warning, and with its applied settings', async (t) => {
  const cluster = await appliedCluster(t, { keyType: 'ecdsa-p256' });
  t.like(await cluster.run(['restart']), { code: 1 });
  await cluster.run(['up', '--detach']);
  const { code, stderr } = await cluster.run(['member', 'restart', 'm1']);
  t.is(code, 0);
  t.regex(stderr, /^warning: .* serves no clients during a restart/);

  cluster.writePlan((text) => text.replace('engine: included', '$&, settings: { max-request-bytes: 100000 }'));
  // As after an interrupted apply.
  await applyArtifacts(testWorkspace(cluster.dir, readPlan(cluster.dir)));
  t.regex(readFileSync(cluster.at('members/m1/etc/quorate/member.env'), 'utf8'), /MAX_REQUEST_BYTES/);
  const running = cluster.pid('m1');
  t.like(await cluster.run(['restart']), { code: 0 });
  const restarted = cluster.pid('m1') ?? t.fail();
  t.not(restarted, running);
  t.truthy(readProcessEnv(restarted, 'ETCD_NAME'));
  t.is(readProcessEnv(restarted, 'ETCD_MAX_REQUEST_BYTES'), undefined);
});
