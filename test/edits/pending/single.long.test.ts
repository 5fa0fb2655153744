import { testEngine } from '../../support/engines.js';
import { requires } from '../../support/required-tools.js';
import { singleCases, titleOf } from './cases.js';
import { beginnings, comparisonOn, rowsFor } from './run.js';

const { serial: test } = requires('etcd', 'openssl');

// The other files of this folder run on the included store.
for (const beginning of beginnings) {
  const compare = comparisonOn(testEngine('etcd'), beginning);
  for (const [at, row] of rowsFor[beginning].entries())
    test(`${beginning} ${at + 1}: commands have the same effect with ${row.edits.map(titleOf).join(', ')}`, (t) =>
      compare(t, (plan, cluster) => singleCases([row], plan, cluster)));
}
