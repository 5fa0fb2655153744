/**
 * For members on this machine and for releases, in whose `#!` line there is room for one argument. It can't be set once Node.js runs.
 * The young generation then stays at 3 x 16 MB, which collects as quickly as a larger one (docs/decisions.md).
 */
export const semiSpaceFlag = '--max-semi-space-size=16';
