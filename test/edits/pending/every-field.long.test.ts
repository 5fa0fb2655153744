import { testPendingPlans } from './run.js';

// every-field.integration.test.ts has the included store.
testPendingPlans('etcd');
