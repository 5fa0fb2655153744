import test from 'ava';
import { phasesOf } from '../../../../wizard/operations/apply/apply.ts';
import { planSchema } from '../../../../wizard/plan/schema.ts';

test('each section of the plan is recorded by one phase of an apply', async (t) => {
  const recorded = (await phasesOf('apply')).flatMap(({ records }) => (Array.isArray(records) ? records : []));
  const sections = Object.keys(planSchema.shape).filter((name) => !['version', 'revision'].includes(name));
  t.deepEqual(recorded.map((path) => path.join('.')).sort(), sections.sort());
});
