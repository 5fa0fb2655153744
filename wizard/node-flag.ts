/**
 * Caps V8's young generation at 3 x 16 MB, which collects as quickly as a larger one (docs/decisions.md). Used for
 * local members and in the `#!` line of releases, which allows one argument. It can't be set at run time.
 */
export const semiSpaceFlag = '--max-semi-space-size=16';
