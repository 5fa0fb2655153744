import test from 'ava';
import { EndDateIndex } from '../../../cluster/auth/end-date-index.ts';
import { endDateRole } from '../../../cluster/operations/end-dates.ts';

const dateAt = (endsAt: number): string => endDateRole({ user: 'kim', role: 'ops', endsAt });

test('the index follows the roles that are dates', (t) => {
  const index = new EndDateIndex();
  const summary = () => [index.earliest, ...[...index.passed(2_000)].map(([name]) => name)];
  for (const name of [dateAt(3_000), dateAt(2_000), 'ops']) index.add(name);
  t.deepEqual(summary(), [2_000, dateAt(2_000)]);
  index.add(dateAt(1_000));
  t.deepEqual(summary(), [1_000, dateAt(2_000), dateAt(1_000)]);
  index.remove(dateAt(1_000));
  t.deepEqual(summary(), [2_000, dateAt(2_000)]);
  index.clear();
  t.deepEqual(summary(), [Number.POSITIVE_INFINITY]);
});
