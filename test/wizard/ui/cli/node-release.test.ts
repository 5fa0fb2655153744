import test from 'ava';
import { nodeEndOfLifeWarning } from '../../../../wizard/ui/cli/node-release.js';

test('an end-of-life Node.js gets a warning that suggests a supported version', (t) => {
  const day = (text: string): Date => new Date(text);
  t.is(nodeEndOfLifeWarning('20.20.2', day('2026-04-29')), undefined);
  t.is(
    nodeEndOfLifeWarning('20.20.2', day('2026-12-01')),
    "this machine's Node.js 20 gets no security fixes; install Node.js 24",
  );
  t.is(nodeEndOfLifeWarning('24.16.0', day('2026-12-01')), undefined);
  t.is(nodeEndOfLifeWarning('24.16.0', day('2028-12-01')), "this machine's Node.js 24 gets no security fixes");
  t.is(nodeEndOfLifeWarning('26.1.0', day('2030-01-01')), undefined);
});
