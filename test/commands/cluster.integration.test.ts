// Needs its own process: it takes minutes.

import test from 'ava';
import { shared } from '../support/shared-fixture.js';
import { findProblemsOfRow } from './columns.js';
import { localFixture } from './fixture.js';
import { clusterRows } from './rows.js';

const fixtureOf = shared(localFixture);

for (const row of clusterRows)
  test.serial(`${row.line} changes only what it names`, async (t) => {
    const problems = await findProblemsOfRow(await fixtureOf(t), row);
    t.is(problems.length, 0, problems.join('\n'));
  });
