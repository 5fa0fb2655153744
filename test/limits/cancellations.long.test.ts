import { cancellationCases } from './cases/http2.js';
import { testLimits } from './limit-case.js';

testLimits(cancellationCases);
