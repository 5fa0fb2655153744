import { consensusCases } from './cases/consensus.ts';
import { testLimits } from './limit-case.ts';

testLimits(consensusCases);
