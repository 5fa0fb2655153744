import type { Logger } from '../../logger.ts';

// What the two response budgets share: their limits, and the treatment of clients that stop reading.

export interface UnreadResponseLimits {
  /** The limit for one connection. Above it, the connection's calls wait until the client has read responses. */
  readonly connectionBytes: number;
  /** The limit for all connections together. Above it, calls wait, and connections that do not read are closed. */
  readonly allBytes: number;
  /** How long a connection may read nothing while `allBytes` is exceeded. */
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
