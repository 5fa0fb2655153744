import { connectionCases } from './cases/connections.js';
import { testLimits } from './limit-case.js';

testLimits(connectionCases);
