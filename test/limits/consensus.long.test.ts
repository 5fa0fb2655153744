import { consensusCases } from './cases/consensus.js';
import { testLimits } from './limit-case.js';

testLimits(consensusCases);
