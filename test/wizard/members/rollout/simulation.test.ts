import test from 'ava';
import { simulation } from './seeds.ts';

test(simulation, 1, 3000);
