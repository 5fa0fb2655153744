// Needs its own process: it takes minutes.

import { testEngine } from '../../support/engines.ts';
import { pendingPlans } from './plans.ts';
import { testPendingPlans } from './run.ts';

// every-field.long.test.ts has the other plans too.
testPendingPlans(testEngine(), pendingPlans.slice(0, 1));
