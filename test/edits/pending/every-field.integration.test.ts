// Needs its own process: it takes minutes.

import { testEngine } from '../../support/engines.js';
import { pendingPlans } from './plans.js';
import { testPendingPlans } from './run.js';

// every-field.long.test.ts has the other plans too.
testPendingPlans(testEngine(), pendingPlans.slice(0, 1));
