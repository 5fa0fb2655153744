import { cacheCases } from './cases/caches.ts';
import { testLimits } from './limit-case.ts';

testLimits(cacheCases);
