import test from 'ava';
import { runHistory } from './history.ts';
import { simulation } from './seeds.ts';

test(simulation, 1, 1000);

const regressions = {
  "a removed user's end date does not apply to the next user of the name": 1_014_570,
  'a role stays removed although a clock that is ahead has recorded a grant of it': 1_021_199,
  'a group role that a snapshot lacks returns once the portal runs': 2_000_239,
};

for (const [title, seed] of Object.entries(regressions)) test(title, (t) => t.notThrows(() => runHistory(seed)));
