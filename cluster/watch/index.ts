export type { History } from './catch-up.js';
export { type WatchAuthorizer, WatchHub, type WatchHubOptions } from './watch-hub.js';
export type { WatchMessage, WatchRejectionReason, WatchStream } from './watch-stream.js';
export type { Event, WatchOptions } from './watcher.js';
