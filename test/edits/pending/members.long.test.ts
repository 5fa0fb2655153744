// Edits that need another first plan than combined.integration.test.ts has.

import { testEngine } from '../../support/engines.js';
import { requires } from '../../support/required-tools.js';
import { combinedCases, singleCases } from './cases.js';
import { comparisonOn, rowsFor } from './run.js';

const { serial: test } = requires('etcd', 'openssl');

// The other cases run on the included store.
const onThreeMembers = comparisonOn(testEngine('etcd'), 'three members');
const onPlainCluster = comparisonOn(testEngine(), 'plain');

test('commands have the same effect with pending edits of members as without', (t) =>
  onThreeMembers(t, (plan, cluster) => combinedCases(rowsFor['three members'], plan, cluster)));

// Singly, because the first edit makes commands refuse, which would hide the second.
test('commands have the same effect with a pending portal or intermediate CA as without', (t) =>
  onPlainCluster(t, (plan, cluster) => singleCases(rowsFor.plain, plan, cluster)));
