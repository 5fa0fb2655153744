import test from 'ava';
import { simulation } from './seeds.js';

const first = Number(process.env.RECOVERY_SEED ?? 1_000_000);

// In parts, so that none exceeds AVA's timeout.
for (let part = 0; part < 5; part++) test.serial(simulation, first + part * 20_000, 20_000);
