// Problems of a running cluster with one member. They are caused one after another, on the same cluster.

import { chmodSync, readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { daysAgo } from '../../../support/dates.ts';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { succeed } from '../../../support/filled-clusters.ts';
import { plannedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { freePorts } from '../../../support/ports.ts';
import { recordPlan } from '../../../support/record.ts';
import { readState, writeState } from '../../../support/state.ts';
import { applyLongAgo, fileCase, siteAt } from '../../certificates/expiry-cases.ts';
import { checkReports, type ExpectedProblem } from './reports.ts';

interface ProblemCase extends ExpectedProblem {
  /** Changes the plan's text. */
  readonly edit?: (plan: string, ports: readonly number[]) => string;
  readonly cause?: (cluster: TestCluster) => unknown;
  /** Set to undo the edit. Otherwise the suggested command has to fix the problem. */
  readonly isReverted?: true;
}

const unapplied = { next: 'apply --live', task: 'apply the plan', exitCodes: { status: 0, doctor: 0 } };

const cases: readonly ProblemCase[] = [
  {
    code: 'upkeep-late',
    text: /upkeep: backups: failing since .*: no space/,
    next: 'upkeep',
    task: 'run upkeep',
    exitCodes: { status: 0, doctor: 2 },
    async cause({ run, dir }) {
      await run(['upkeep']);
      const results = readState(dir, 'upkeep');
      Object.assign(results.backups, { errors: ['no space'], failingSince: daysAgo(9).toISOString() });
      writeState(dir, 'upkeep', results);
    },
  },
  {
    ...unapplied,
    code: 'edit-pending',
    text: /has pending edits of cluster\.settings\.quota-backend-bytes/,
    edit: (plan) => plan.replace('name: demo,', 'name: demo, settings: { quota-backend-bytes: 100000000 },'),
  },
  {
    ...unapplied,
    code: 'edit-pending',
    text: /has pending edits of access\.users/,
    edit: (plan) => plan.replace(/ {2}users: .*\n/, ''),
    isReverted: true,
  },
  {
    ...unapplied,
    code: 'access-differs',
    text: /role writer: .*- read key \/direct/,
    exitCodes: { status: 0, doctor: 2 },
    cause: (cluster) => etcdctlAs(cluster, 'root')('role', 'grant-permission', 'writer', 'read', '/direct'),
  },
  {
    code: 'portal-down',
    text: /the portal: it does not respond/,
    next: 'portal --detach',
    task: 'start the portal',
    exitCodes: { status: 0, doctor: 2 },
    edit: (plan, [port]) => `${plan}portal: { host: 127.0.0.1, port: ${port} }\n`,
    cause: ({ dir }) => recordPlan(dir),
    isReverted: true,
  },
  {
    code: 'mode-differs',
    text: /pki: /,
    next: 'apply',
    task: 'update the files',
    exitCodes: { status: 0, doctor: 2 },
    cause: ({ at }) => chmodSync(at('pki'), 0o755),
  },
  {
    code: 'auth-off',
    text: /auth is disabled/,
    next: 'bootstrap',
    task: 'enable auth',
    healthy: false,
    exitCodes: { status: 1, doctor: 1 },
    cause: (cluster) => etcdctlAs(cluster, 'root')('auth', 'disable'),
  },
  {
    code: 'expires-soon',
    text: /peer\.crt: .*expires/,
    next: 'cert renew',
    task: 'renew certificates',
    exitCodes: { status: 0, doctor: 2 },
    cause: ({ dir }) => fileCase('m1/peer').age?.(siteAt(dir)),
  },
  {
    code: 'store-unreachable',
    text: /no member is running/,
    menuText: /^demo is stopped$/,
    next: 'up --detach',
    task: 'start the members',
    healthy: false,
    exitCodes: { status: 1, doctor: 0 },
    cause: ({ run }) => run(['down']),
  },
  {
    code: 'rotation-unfinished',
    text: /rotation is not finished/,
    next: 'cert rotate-ca --finish',
    task: 'continue the CA rotation',
    exitCodes: { status: 0, doctor: 0 },
    cause: ({ run }) => run(['cert', 'rotate-ca', '--yes']),
  },
];

export async function checkProblemCases(t: ExecutionContext, engine: 'included' | 'etcd'): Promise<void> {
  // The CA has to be older than the certificate that is about to expire.
  const cluster = await plannedCluster(t, { engine });
  cluster.writePlan((plan) => `${plan}pki: { certDays: 730 }\n`);
  await applyLongAgo(cluster.dir);
  cluster.writePlan((plan) => plan.replace('certDays: 730', 'certDays: 365'));
  await succeed(t, cluster.run(['apply']));
  await succeed(t, cluster.run(['up', '--detach']));
  const ports = await freePorts(2);
  for (const problem of cases) {
    const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
    cluster.writePlan(() => problem.edit?.(plan, ports) ?? plan);
    await problem.cause?.(cluster);
    await checkReports(t, cluster, problem);
    if (problem.isReverted) {
      cluster.writePlan(() => plan);
      await recordPlan(cluster.dir);
    } else await succeed(t, cluster.run([...problem.next.split(' '), '--yes']));
    const { stdout } = await cluster.run(['status', '--json']);
    t.deepEqual(JSON.parse(stdout).findings, [], `after ${problem.code}`);
  }

  cluster.writePlan((plan) => plan.replace('name: demo', 'name: renamed'));
  const { stderr } = await cluster.run(['status']);
  t.regex(stderr, /warning: cluster\.name: can't be changed.*\nhint: set it back to demo/s);
  t.notRegex(stderr, /apply --live/);
}
