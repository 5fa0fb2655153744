import { requestCases } from './cases/requests.js';
import { testLimits } from './limit-case.js';

testLimits(requestCases);
