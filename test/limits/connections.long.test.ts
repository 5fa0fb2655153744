import { connectionCases } from './cases/connections.ts';
import { testLimits } from './limit-case.ts';

testLimits(connectionCases);
