import { http2Cases } from './cases/http2.ts';
import { testLimits } from './limit-case.ts';

testLimits(http2Cases);
