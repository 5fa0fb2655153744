// A new cluster on this machine, with an etcd that does not enforce permissions.

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { createCluster } from '../../../../wizard/library/cluster.ts';
import { versionOfEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, checkAndStopAtEnd, plannedCluster } from '../../../support/local-cluster.ts';
import { main, runHere } from '../../../support/quorate.ts';
import { requires, unavailable } from '../../../support/required-tools.ts';
import { answer, openPane } from '../../../support/tmux.ts';

const version = versionOfEtcd();
const flawed = version.startsWith('3.4.')
  ? requires('etcd', 'tmux')
  : unavailable('the first etcd in PATH is not 3.4', true);

const refusal = /does not enforce all permissions; nothing was changed\nhint: .*etcd 3\.6.*cluster\.etcdVersion=3\.4/;
const named = ['--set', `cluster.etcdVersion=${version}`];

async function isRefused(t: ExecutionContext, dir: string, ...words: readonly string[]): Promise<void> {
  const { code, stderr } = await runHere([...words, '--yes', '--dir', dir]);
  t.regex(stderr, refusal, words.join(' '));
  t.is(code, 1);
}

flawed.test('a flawed etcd gets a new cluster only once the plan names it, and doctor reports it', async (t) => {
  const { dir, run } = await plannedCluster(t, { engine: 'etcd', acceptsEtcd: false });
  const empty = join(temporaryFolder(t), 'new');
  await isRefused(t, empty, 'init', '--engine', 'etcd');
  await isRefused(t, empty, 'init', '--answers', join(dir, 'quorate.yaml'));
  t.false(existsSync(empty));
  for (const line of ['init', 'apply', 'apply --live']) await isRefused(t, dir, ...line.split(' '));
  await t.throwsAsync((await createCluster({ dir })).apply(), { code: 'plan-refused', message: /does not enforce/ });
  t.false(existsSync(join(dir, 'pki')));

  t.like(await run(['apply', '--yes', ...named]), { code: 0 });
  const doctor = await run(['doctor']);
  t.regex(doctor.stdout, /^error the cluster: etcd 3\.4\S+ gets no security fixes/m);
  t.is(doctor.code, 1);
});

flawed.test('a flawed etcd keeps and restores the cluster that it has, but starts no empty one', async (t) => {
  const { dir, at, run } = await appliedCluster(t, { engine: 'etcd', acceptsEtcd: false });
  await isRefused(t, dir, 'up', '-d');
  t.like(await run(['apply', '--live', '--yes', ...named]), { code: 0 });
  t.like(await run(['apply', '--yes', '--set', 'cluster.etcdVersion=null']), { code: 0 });
  for (const words of [['restart', '--yes'], ['snapshot', 'save', at('a.db')], ['down']])
    t.like(await run(words), { code: 0 });
  rmSync(at('data'), { recursive: true });
  await isRefused(t, dir, 'up', '-d', '--new-cluster');
  for (const words of [
    ['snapshot', 'restore', at('a.db')],
    ['up', '-d'],
  ])
    t.like(await run(words), { code: 0 });
});

flawed.test('a restore does not move a cluster to a flawed etcd', async (t) => {
  const { dir, at, run, writePlan } = await appliedCluster(t, { engine: 'included', acceptsEtcd: false });
  for (const words of [
    ['up', '-d'],
    ['snapshot', 'save', at('a.db')],
  ])
    t.like(await run(words), { code: 0 });
  writePlan((plan) => plan.replace('engine: included', 'engine: etcd'));
  await isRefused(t, dir, 'snapshot', 'restore', at('a.db'));
  writePlan((plan) => plan.replace('engine: etcd', 'engine: included'));
});

flawed.test('at a terminal, the wizard asks once whether to use a flawed etcd, and Enter declines', async (t) => {
  const dir = join(temporaryFolder(t), 'new');
  checkAndStopAtEnd(t, dir);
  const planned = await plannedCluster(t, { engine: 'etcd', acceptsEtcd: false });
  const words = [process.execPath, main, 'init', '--answers', planned.at('quorate.yaml'), '--dir', dir];
  for (const [reply, code] of [
    ['', 1],
    ['y', 0],
  ] as const) {
    const pane = openPane(t, words.map(quoteShell).join(' '));
    await pane.shows(/Create it in .* and start it\?/s);
    answer(pane, 'y');
    await pane.shows(/does not enforce all permissions\. Create the cluster with it anyway\?/);
    answer(pane, reply);
    t.regex(await pane.shows(/ended with/), new RegExp(`ended with ${code}`));
    t.is(existsSync(dir), code === 0);
  }
});
