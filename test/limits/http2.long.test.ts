import { http2Cases } from './cases/http2.js';
import { testLimits } from './limit-case.js';

testLimits(http2Cases);
