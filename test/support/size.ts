// The length of random searches: QUORATE_TEST_SIZE is `small` or `large`. Every search runs at both sizes.

import type { EngineName } from '../../wizard/plan/plan.js';

const size = process.env.QUORATE_TEST_SIZE || 'small';
if (size !== 'small' && size !== 'large') throw new Error(`QUORATE_TEST_SIZE is small or large, not ${size}`);

const isLarge = size === 'large';

/** The seed of random tests. It is fixed by default, so that a failure is caused by the change and not by chance. */
export const testSeed = Number(process.env.QUORATE_TEST_SEED || 1);
if (!Number.isSafeInteger(testSeed)) throw new Error('QUORATE_TEST_SEED is not an integer');

/** @example const rounds = sized(1, 20); */
export const sized = <Value>(small: Value, large: Value): Value => (isLarge ? large : small);

/** For a slow journey that is the same on both engines: both in a large run, and otherwise only this one. */
export const enginesOr = (engine: EngineName): readonly EngineName[] => sized([engine], ['included', 'etcd']);
