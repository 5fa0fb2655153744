export type { WatchAuthorizer } from './authorization.js';
export type { History } from './catch-up.js';
export { WatchHub, type WatchHubOptions } from './watch-hub.js';
export type { WatchMessage, WatchRejectionReason, WatchStream } from './watch-stream.js';
export type { Event, WatchOptions } from './watcher.js';
