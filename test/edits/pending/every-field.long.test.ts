import { testEngine } from '../../support/engines.js';
import { pendingPlans } from './plans.js';
import { testPendingPlans } from './run.js';

testPendingPlans(testEngine('etcd'), pendingPlans);
