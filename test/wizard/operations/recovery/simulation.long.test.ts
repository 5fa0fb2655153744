import test from 'ava';
import { sized, testSeed } from '../../../support/size.ts';
import { simulation } from './seeds.ts';

const first = testSeed * 1_000_000;

// In parts, so that none exceeds AVA's timeout.
for (let part = 0; part < sized(1, 5); part++) test.serial(simulation, first + part * 20_000, 20_000);
