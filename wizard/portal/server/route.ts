import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import type { Portal } from './portal.js';

// What the routes of the portal get and give.

export type Log = (event: string, details: Readonly<Record<string, unknown>>) => void;

export interface Request {
  readonly portal: Portal;
  /** The id in the link. */
  readonly id: string;
  readonly body: Readonly<Record<string, unknown>>;
  readonly socket: TLSSocket;
  readonly now: Date;
  readonly log: Log;
  readonly message: IncomingMessage;
}

export interface PortalResponse {
  readonly status?: number;
  readonly type: string;
  readonly body: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

/** By method and path; `*` is the id of an invitation. */
export type Routes = Readonly<Record<string, (request: Request) => PortalResponse | Promise<PortalResponse>>>;

export const json = (value: unknown, status = 200): PortalResponse => ({
  ...{ status, type: 'application/json', body: JSON.stringify(value) },
});
export const page = (body: string): PortalResponse => ({ type: 'text/html; charset=utf-8', body });
export const text = (body: string, status = 200): PortalResponse => ({
  status,
  type: 'text/plain; charset=utf-8',
  body,
});
/** Where a browser goes next. */
export const redirect = (location: string, headers = {}): PortalResponse => ({
  ...{ status: 303, type: 'text/plain', body: '', headers: { location, ...headers } },
});
