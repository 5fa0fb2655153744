import { responseCases } from './cases/responses.js';
import { testLimits } from './limit-case.js';

testLimits(responseCases);
