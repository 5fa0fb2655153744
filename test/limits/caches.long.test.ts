import { cacheCases } from './cases/caches.js';
import { testLimits } from './limit-case.js';

testLimits(cacheCases);
