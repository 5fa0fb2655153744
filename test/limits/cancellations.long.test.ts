import { cancellationCases } from './cases/http2.ts';
import { testLimits } from './limit-case.ts';

testLimits(cancellationCases);
