// The extent of searches, simulations and loads: QUORATE_TEST_SIZE is `small` or `large`. Every test runs at both sizes.

const size = process.env.QUORATE_TEST_SIZE || 'small';
if (size !== 'small' && size !== 'large') throw new Error(`QUORATE_TEST_SIZE is small or large, not ${size}`);

/** The seed of random tests. It is fixed by default, so that a failure is caused by the change and not by chance. */
export const testSeed = Number(process.env.QUORATE_TEST_SEED || 1);
if (!Number.isSafeInteger(testSeed)) throw new Error('QUORATE_TEST_SEED is not an integer');

/** @example const rounds = sized(1, 20); */
export const sized = <Value>(small: Value, large: Value): Value => (size === 'large' ? large : small);
