import { appendFileSync, rmSync } from 'node:fs';
import test from 'ava';
import { runtimeFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { findDisagreement, type MemberView } from '../../../../wizard/operations/health/agreement.ts';
import type { StatusReport } from '../../../../wizard/operations/health/report.ts';
import { appliedCluster, plannedCluster } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { runHere, start } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';
import { checkProblemCases } from './problem-cases.ts';
import { checkReports, planOf } from './reports.ts';

requires('etcdctl').test('every report shows each problem until it is fixed: the included store', (t) =>
  checkProblemCases(t, 'included'),
);

test('members that form separate clusters are not healthy in any report', async (t) => {
  const cluster = await appliedCluster(t, { count: 2 });
  const plan = planOf(cluster);
  for (const member of plan.members) {
    const alone = runtimeFor({ ...plan, members: [member] }).layout.settings(member, cluster.dir);
    const server = start(['serve'], '', alone);
    t.teardown(async () => {
      server.kill('SIGKILL');
      await server.ended;
    });
  }
  await eventually('both are leaders', async () => {
    const { members }: StatusReport = JSON.parse((await cluster.run(['status', '--json'])).stdout);
    return members.every(({ state }) => state === 'leader') || undefined;
  });
  await checkReports(t, cluster, {
    code: 'members-diverged',
    text: /m1: its cluster ID is \w+, but other members have another/,
    next: 'recover',
    task: 'repair the cluster',
    healthy: false,
    exitCodes: { status: 1, doctor: 1 },
  });
});

test('doctor --fix replaces a missing certificate', async (t) => {
  const cluster = await appliedCluster(t);
  rmSync(cluster.at('members/m1/etc/quorate/peer.crt'));
  t.is((await cluster.run(['doctor'])).code, 1);
  t.is((await cluster.run(['doctor', '--fix'])).code, 0);
});

test('READMEs with the wording of another release get one note', async (t) => {
  const cluster = await appliedCluster(t);
  for (const user of ['app', 'root']) appendFileSync(cluster.at(`users/${user}/README.md`), 'Another sentence.\n');
  const { stderr } = await cluster.run(['status']);
  t.regex(stderr, /^note: the folder: 2 READMEs are outdated\nhint: quorate apply --dir/m);
  t.notRegex(stderr, /warning/);
});

test('a stopped cluster and portal whose certificates have expired need one command', async (t) => {
  const cluster = await plannedCluster(t);
  const port = await freePort();
  cluster.writePlan((plan) => `${plan}portal: { host: 127.0.0.1, port: ${port} }\n`);
  const run = (command: string, daysAhead = 0) => runHere([command, '--dir', cluster.dir], daysAhead);
  await run('apply', -400);
  const { stderr } = await run('status');
  t.deepEqual(stderr.match(/^hint: .*/gm), [`hint: quorate apply --dir ${cluster.dir}`]);
  t.is(stderr.match(/^warning: \S+clients-ca\.crt/gm)?.length, 1);
  await run('apply');
  t.regex((await run('status')).stderr, /^(?!.*expire[ds]).*portal --detach.*up --detach/s);
});

test('members disagree about the member list or auth only if both have reported it', (t) => {
  const one: MemberView = { name: 'm1', memberIds: 'a, b', authEnabled: false };
  const beside = (other: Partial<MemberView>): string => findDisagreement(one, [one, { ...one, ...other }]) ?? '';
  t.is(beside({}), '');
  t.is(beside({ memberIds: undefined, authEnabled: undefined }), '');
  t.regex(beside({ memberIds: 'a, b, c' }), /another list/);
  t.regex(beside({ authEnabled: true }), /auth disabled/);
});
