// Needs its own process: the table has a top-level await.

import { readFile } from 'node:fs/promises';
import test from 'ava';
import { parse } from 'yaml';
import { parseAssignment, splitAssignments } from '../../wizard/plan/field-edits.ts';
import { applyTypedEdits } from '../../wizard/plan/typed-edits.ts';
import { assignmentsBetween } from './assignments.ts';
import { Cluster } from './cluster.ts';
import type { Row } from './row.ts';
import { topics } from './table.ts';

/** Some fields take a text in place of a list with one entry. */
const normalized = (plan: unknown): unknown =>
  JSON.parse(JSON.stringify(plan), (_, value) => (Array.isArray(value) && value.length === 1 ? value[0] : value));

const isAccepted = ({ edits, only, outcome }: Row): boolean =>
  outcome !== 'refused' && edits[0]?.path !== 'revision' && [undefined, 'local', 'etcd'].includes(only);

for (const topic of topics.filter(({ only }) => only !== 'servers'))
  test.serial(`--set can make and undo each edit of ${topic.title}`, async (t) => {
    const cluster = await Cluster.create(t, 'local', 'etcd', topic.spareHosts);
    const readPlan = async (): Promise<object> => parse(await readFile(cluster.planFile, 'utf8'));
    await cluster.edit(topic.initial);
    const rows = topic.rounds.flatMap((round) => round.rows);
    for (const { edits } of rows.filter(isAccepted)) {
      const before = await readPlan();
      await cluster.edit(edits);
      const after = await readPlan();
      for (const [from, to] of [
        [before, after],
        [after, before],
      ] as const) {
        const assignments = assignmentsBetween(from, to);
        const parsed = assignments.flatMap(splitAssignments).map(parseAssignment);
        t.deepEqual(normalized(applyTypedEdits(from, parsed)), normalized(to), assignments.join(' '));
      }
    }
  });
