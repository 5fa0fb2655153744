import type { Logger } from '../../logger.js';

// What the two response budgets share: their limits, and the treatment of clients that stop reading.

export interface UnreadResponseLimits {
  /** Per connection; above it, its calls wait until it has read responses. */
  readonly connectionBytes: number;
  /** For all connections together; above it, calls wait, and connections that do not read are closed. */
  readonly allBytes: number;
  /** How long a connection may read nothing while the total is exceeded. */
  readonly stallMs: number;
}

/**
 * Number of checks per `stallMs`. Counting checks instead of time avoids closing connections when this member's own
 * event loop was blocked.
 */
export const stallRounds = 4;

export interface ResponseClient {
  readonly remote: string;
  /** Closes the connection. */
  end(): void;
}

export function closeStalled(client: ResponseClient, unreadBytes: number, logger: Logger): void {
  const fields = { 'remote-addr': client.remote, 'unread-bytes': unreadBytes };
  logger.warn('closed a connection that does not read its answers', fields);
  client.end();
}
