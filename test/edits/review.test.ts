// Needs its own process: the table has a top-level await.

import { readFile, writeFile } from 'node:fs/promises';
import test, { type ExecutionContext } from 'ava';
import { listChangesBetween } from '../../wizard/operations/apply/between-plans.ts';
import type { Change } from '../../wizard/operations/edits/change.ts';
import { listEditedFields } from '../../wizard/plan/differences.ts';
import { parsePlanText } from '../../wizard/plan/parse.ts';
import type { Plan } from '../../wizard/plan/plan.ts';
import { Cluster } from './cluster.ts';
import type { Row } from './row.ts';
import { initialStatefulSet, statefulSetRows } from './rows/statefulset.ts';
import { topics } from './table.ts';

const readPlan = async ({ planFile }: Cluster): Promise<Plan> =>
  parsePlanText(await readFile(planFile, 'utf8'), planFile).plan;

const restartsIn = (changes: readonly Change[]): readonly string[] =>
  [...new Set(changes.flatMap(({ effect }) => /^restarts (.*)/.exec(effect)?.[1]?.match(/\bm\d\b/g) ?? []))].sort();

function expectedRestarts(row: Row, { members }: Plan): readonly string[] {
  if (row.outcome !== 'after a restart') return [];
  return row.restarts === 'all' ? members.map(({ name }) => name).sort() : row.restarts;
}

/** Whether a change names the field, the entry or the section that it is in, or the setting that it becomes. */
function isListed(path: string, changes: readonly Change[]): boolean {
  const entry = /^(?:access\.)?(user|role|member|admin)s\[(.+?)\]/.exec(path);
  const setting = /\.(?:settings|Unit|Service)\.(.+)$/.exec(path)?.[1];
  const flag = { 'cluster.cipherSuites': 'cipher-suites', 'cluster.etcdVersion': 'etcd ' }[path] ?? setting;
  return changes.some(
    ({ subject, effect, outcome }) =>
      subject === path ||
      (outcome === 'refused' && /\.(removed|replaces)$/.test(subject) && entry?.[1] === 'member') ||
      effect.endsWith(`renamed to ${entry?.[2]}`) ||
      subject === `${entry?.[1]} ${entry?.[2]}` ||
      (path.endsWith('.recipient') && subject === `kit of ${entry?.[2]}`) ||
      (flag !== undefined && subject.startsWith(flag)),
  );
}

/** The edits that are refused whatever the state of the cluster is. */
const isAlwaysRefused = ({ edits }: Row): boolean =>
  edits.some(({ path }) =>
    /^(revision|members(.*\.(removed|replaces))?|cluster\.(name|engine|run|instance))$/.test(path),
  );

function checkRow(t: ExecutionContext, row: Row, base: Plan, plan: Plan): void {
  const title = row.edits.map(({ change, path }) => `${change} ${path}`).join(', ');
  const changes = listChangesBetween(base, plan);
  // Quorate maintains `joins`, which asks for no change.
  t.is(changes.length === 0, row.outcome !== 'refused' && /\bjoins$/.test(title), title);
  t.deepEqual(
    listEditedFields(base, plan).filter((path) => !isListed(path, changes)),
    [],
    title,
  );
  const isRefused = changes.some(({ outcome }) => outcome === 'refused');
  t.is(isRefused, row.outcome === 'refused' && isAlwaysRefused(row), title);
  if (row.outcome !== 'refused') t.deepEqual(restartsIn(changes), expectedRestarts(row, base), title);
}

async function checkRows(t: ExecutionContext, cluster: Cluster, rows: readonly Row[]): Promise<void> {
  let base = await readPlan(cluster);
  for (const row of rows) {
    const text = await readFile(cluster.planFile, 'utf8');
    await cluster.edit(row.edits);
    // An accepted row that needs the next one to give a valid plan is checked together with it.
    const plan = await readPlan(cluster).catch(() => undefined);
    if (plan !== undefined) checkRow(t, row, base, plan);
    if (row.outcome === 'refused') await writeFile(cluster.planFile, text);
    else base = plan ?? base;
  }
  t.deepEqual(listChangesBetween(base, await readPlan(cluster)), []);
}

for (const topic of topics)
  for (const kind of topic.only === undefined ? (['local', 'servers'] as const) : [topic.only])
    for (const engine of ['included', 'etcd'] as const)
      test.serial(`a review lists each edit of ${topic.title}: ${kind}, ${engine}`, async (t) => {
        const cluster = await Cluster.createUnbooted(t, kind, engine, topic.spareHosts);
        await cluster.edit(topic.initial);
        for (const { rows } of topic.rounds.filter(({ only = kind }) => only === kind))
          await checkRows(
            t,
            cluster,
            rows.filter(({ only = kind }) => only === kind || only === engine),
          );
      });

test.serial('a review lists each edit of a StatefulSet, with a restart if it changes the pods', async (t) => {
  const cluster = await Cluster.createUnbooted(t, 'local', 'etcd');
  await cluster.edit(initialStatefulSet);
  for (const { edits, path } of statefulSetRows) {
    const base = await readPlan(cluster);
    await cluster.edit(edits);
    const plan = await readPlan(cluster);
    const changes = listChangesBetween(base, plan);
    t.deepEqual(
      listEditedFields(base, plan).filter((field) => !isListed(field, changes)),
      [],
      path,
    );
    if (path.startsWith('spec.template.'))
      t.true(
        changes.some(({ effect }) => effect.startsWith('restarts ')),
        path,
      );
  }
});
