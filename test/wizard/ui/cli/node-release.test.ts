import test from 'ava';
import { nodeEndOfLifeWarning } from '../../../../wizard/ui/cli/node-release.ts';

test('a Node.js gets a warning from its end of life on, if that date is known', (t) => {
  t.is(nodeEndOfLifeWarning('26.1.0', new Date('2029-04-29')), undefined);
  t.is(
    nodeEndOfLifeWarning('26.1.0', new Date('2029-04-30')),
    "this machine's Node.js 26 gets no security fixes; install a later one",
  );
  t.is(nodeEndOfLifeWarning('99.1.0', new Date('2030-01-01')), undefined);
});
