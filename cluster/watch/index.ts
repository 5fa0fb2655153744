export type { WatchAuthorizer } from './authorization.ts';
export type { History } from './catch-up.ts';
export { WatchHub, type WatchHubOptions } from './watch-hub.ts';
export type { WatchMessage, WatchRejectionReason, WatchStream } from './watch-stream.ts';
export type { Event, WatchOptions } from './watcher.ts';
