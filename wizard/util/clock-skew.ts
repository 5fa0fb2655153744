/** Covers small corrections of the clock, and commands that run at the same time. */
const toleranceMs = 60_000;

/**
 * Whether a recorded time, in ms since 1970, is later than now. Then a clock is or was wrong, and the record's age is
 * unknown.
 */
export const isInFuture = (timeMs: number, now: Date): boolean => timeMs > now.getTime() + toleranceMs;
