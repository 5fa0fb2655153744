// Needs its own process: the table has a top-level await.

import { testEngine } from '../../support/engines.js';
import { requires } from '../../support/required-tools.js';
import type { Cluster } from '../cluster.js';
import { type Case, combinedCases } from './cases.js';
import { clusterStates, comparisonOn, rowsFor } from './run.js';

const { serial: test } = requires('etcd', 'openssl');

/** About one for each case, because all cases together could exceed a test's time limit on a busy machine. */
const parts = 7;

const compare = comparisonOn(testEngine(), 'one member', 'brief');

/** Combining the rows takes seconds, and all parts have the same plan and cluster. */
let combined: readonly Case[] | undefined;

for (let part = 0; part < parts; part += 1) {
  const casesOf = (plan: object, cluster: Cluster): Case[] => {
    combined ??= combinedCases(rowsFor['one member'], plan, cluster);
    return combined.filter((_, at) => at % parts === part);
  };
  for (const state of clusterStates)
    test(`on a ${state} cluster, pending edits change no command's effect: ${part + 1} of ${parts}`, (t) =>
      compare(t, casesOf, [state]));
}
