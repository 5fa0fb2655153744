// Needs its own process: the table has a top-level await.

import { testEngine } from '../../support/engines.js';
import { judge } from '../../support/required-tools.js';
import { combinedCases, singleCases } from './cases.js';
import { beginnings, comparisonOn, rowsFor } from './run.js';

const { serial: test } = judge('etcd', 'openssl');

/** All cases of one member together could exceed a test's time limit on a busy machine. */
const partsOf = { 'one member': 3, 'three members': 1, plain: 1 };

for (const beginning of beginnings) {
  const compare = comparisonOn(testEngine(), beginning);
  const parts = partsOf[beginning];
  // There, the first edit makes commands refuse, which would hide the second.
  const casesOf = beginning === 'plain' ? singleCases : combinedCases;
  for (let part = 0; part < parts; part += 1)
    test(`commands have the same effect with pending edits as without: ${beginning}, ${part + 1} of ${parts}`, (t) =>
      compare(t, (plan, cluster) => casesOf(rowsFor[beginning], plan, cluster).filter((_, at) => at % parts === part)));
}
