import test from 'ava';
import { simulation } from './seeds.js';

test(simulation, 1, 3000);
