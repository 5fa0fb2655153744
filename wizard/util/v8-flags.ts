// The V8 flags of members. internals/decisions.md has the measurements.

import { setFlagsFromString } from 'node:v8';

/**
 * Caps V8's young generation at 3 x 16 MB, which collects as quickly as a larger one. Used for local members and in
 * the `#!` line of releases, which allows one argument. It can't be set at run time.
 */
export const semiSpaceFlag = '--max-semi-space-size=16';

/** Sets the flags that take effect in a running process. */
export function tuneGarbageCollector(): void {
  // By default V8 lets garbage grow to three times the live heap, and node:http2 leaves much of it.
  setFlagsFromString('--heap-growing-percent=60');
  // Otherwise Buffers count against the limit of the small heap, and large values cause many full collections.
  setFlagsFromString('--external-memory-accounted-in-global-limit');
}
