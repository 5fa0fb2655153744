import test from 'ava';
import { shared } from '../support/shared-fixture.ts';
import { findProblemsOfRow } from './columns.ts';
import { localFixture } from './fixture.ts';
import { clusterRows } from './rows.ts';

const fixtureOf = shared(localFixture);

for (const row of clusterRows)
  test.serial(`${row.line} changes only what it names`, async (t) => {
    const problems = await findProblemsOfRow(await fixtureOf(t), row);
    t.is(problems.length, 0, problems.join('\n'));
  });
