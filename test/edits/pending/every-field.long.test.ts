import { testEngine } from '../../support/engines.ts';
import { pendingPlans } from './plans.ts';
import { testPendingPlans } from './run.ts';

testPendingPlans(testEngine('etcd'), pendingPlans);
