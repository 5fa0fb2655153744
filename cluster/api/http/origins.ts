import { TLSSocket } from 'node:tls';
import { verifiedClientCertificate } from '../context.ts';
import type { ApiState } from '../state.ts';
import { authenticatePath } from './gateway-paths.ts';
import { type HttpRequest, plainError, type TextResponse } from './page.ts';

export interface OriginOptions {
  /** --cors: allowed origins; `*` for all. */
  readonly cors: readonly string[];
  /** --host-whitelist: host names accepted without TLS; `*` for all. */
  readonly hostWhitelist: readonly string[];
  /** --client-cert-auth */
  readonly clientCertAuth: boolean;
}

export const allowAllOrigins: OriginOptions = { cors: ['*'], hostWhitelist: ['*'], clientCertAuth: false };

const allows = (list: readonly string[], one: string): boolean =>
  list.length === 0 || list.includes('*') || list.includes(one);

/** The headers that allow a web page to read the response, if its origin is allowed. */
export function corsHeaders({ cors }: OriginOptions, { headers }: HttpRequest): Readonly<Record<string, string>> {
  const origin = allows(cors, '*') ? '*' : headers.origin;
  if (origin === undefined || !allows(cors, origin)) return {};
  return {
    'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE',
    'access-control-allow-origin': origin,
    'access-control-allow-headers': 'accept, content-type, authorization',
  };
}

/** Returns the response that rejects a request for its Host header or client certificate, or undefined to serve it. */
export function checkRequestOrigin(
  options: OriginOptions,
  state: Pick<ApiState, 'auth'>,
  request: HttpRequest,
  path: string,
): TextResponse | undefined {
  if (!(request.socket instanceof TLSSocket)) {
    const host = hostOf(request);
    return allows(options.hostWhitelist, host) ? undefined : plainError(421, unknownHost(host));
  }
  if (!options.clientCertAuth || !state.auth.enabled || !path.startsWith('/v3/')) return undefined;
  if (path === authenticatePath || bringsToken(request) || !verifiedClientCertificate(request.socket)?.commonName)
    return undefined;
  return plainError(400, namesNobody);
}

const hostOf = ({ headers }: HttpRequest): string => {
  const authority = headers.host ?? String(headers[':authority' as 'host'] ?? '');
  return authority.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1');
};

const bringsToken = ({ headers }: HttpRequest): boolean =>
  headers.authorization !== undefined || headers['grpc-metadata-token'] !== undefined;

/**
 * etcd's error text for a gateway request whose certificate has a CN. etcd also rejects such a request if it carries a
 * token or asks for one. This server accepts those, and ignores the CN.
 */
const namesNobody = 'CommonName of client sending a request against gateway will be ignored and not used as expected';

// Prevents DNS rebinding: an attacker's host name resolves to 127.0.0.1, and the script of the attacker's page sends
// requests there (CVE-2018-5702).
const unknownHost = (host: string): string => `
etcd received your request, but the Host header was unrecognized.

To fix this, choose one of the following options:
- Enable TLS, then any HTTPS request will be allowed.
- Add the hostname you want to use to the whitelist in settings.
  - e.g. etcd --host-whitelist ${JSON.stringify(host)}

This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
`;
