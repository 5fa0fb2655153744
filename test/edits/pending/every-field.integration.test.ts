// Needs its own process: it takes minutes.

import { testEngine } from '../../support/engines.js';
import { testPendingPlans } from './run.js';

testPendingPlans(testEngine());
