import { responseCases } from './cases/responses.ts';
import { testLimits } from './limit-case.ts';

testLimits(responseCases);
