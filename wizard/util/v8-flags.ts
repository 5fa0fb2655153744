// The V8 flags of members. docs/internals/decisions.md has the measurements.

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
  // The other flags were measured on Node.js 24, and V8 prints an error for those that it does not know.
  if (!process.versions.v8.startsWith('13.')) return;
  // Otherwise Buffers count against the limit of the small heap, and large values cause five full collections a second.
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  // At run time, this only makes V8 free short-lived Buffers sooner.
  setFlagsFromString('--scavenger-max-new-space-capacity-mb=4');
}
