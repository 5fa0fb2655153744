// The request and response types of the portal's routes.

import type { IncomingMessage } from 'node:http';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { WizardError } from '../../util/errors/errors.ts';
import { type Caller, callerFromCertificate } from '../renewal.ts';
import type { Portal } from './portal.ts';

export interface PortalRequest {
  readonly portal: Portal;
  /** The id in the link. */
  readonly id: string;
  readonly query: URLSearchParams;
  /** The fields of a form or of a JSON object. */
  readonly body: Readonly<Record<string, unknown>>;
  readonly bytes: Buffer;
  /** The address of the client. */
  readonly from: string;
  readonly message: IncomingMessage;
}

export interface PortalResponse {
  readonly status?: number;
  readonly type: string;
  readonly body: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string | string[]>>;
}

export type Route = (request: PortalRequest) => PortalResponse | Promise<PortalResponse>;

/** By method and path; `*` is the id of an invitation. */
export type Routes = Readonly<Record<string, Route>>;

export const jsonResponse = (value: unknown, status = 200): PortalResponse => ({
  status,
  type: 'application/json',
  body: JSON.stringify(value),
});
export const htmlResponse = (body: string): PortalResponse => ({ type: 'text/html; charset=utf-8', body });
export const textResponse = (body: string, status = 200): PortalResponse => ({
  status,
  type: 'text/plain; charset=utf-8',
  body,
});

export const redirect = (location: string, headers = {}): PortalResponse => ({
  ...textResponse('', 303),
  headers: { location, ...headers },
});

export const isJson = ({ headers }: IncomingMessage): boolean =>
  headers['content-type']?.startsWith('application/json') === true;

/** A cookie that is sent only to this host and only over TLS, and that scripts can't read. */
export const cookieHeader = (name: string, value: string, seconds: number): string =>
  `__Host-${name}=${value}; Path=/; Max-Age=${seconds}; Secure; HttpOnly; SameSite=Lax`;

export function readCookie({ message }: PortalRequest, name: string): string {
  const start = `__Host-${name}=`;
  return (
    (message.headers.cookie ?? '')
      .split('; ')
      .find((each) => each.startsWith(start))
      ?.slice(start.length) ?? ''
  );
}

export const noCertificateError = (hint: string): WizardError =>
  new WizardError('not-invited', 'this needs a valid client certificate', { hint });

/**
 * The holder of the connection's client certificate. The chain is not verified.
 * @throws {@link WizardError} `not-invited` without one
 */
export function requireCaller(
  { message }: PortalRequest,
  hint = 'send the certificate and key of your client kit',
): Caller {
  const { raw } = (message.socket as TLSSocket).getPeerCertificate() as Partial<PeerCertificate>;
  const caller = raw && callerFromCertificate(raw);
  if (caller === undefined || caller.name === '') throw noCertificateError(hint);
  return caller;
}
