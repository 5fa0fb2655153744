import { requestCases } from './cases/requests.ts';
import { testLimits } from './limit-case.ts';

testLimits(requestCases);
