// Sends an HTTP request on a connection of its own. Node.js's fetch takes neither a CA, a client certificate nor a proxy.

import { type IncomingHttpHeaders, type IncomingMessage, request as requestPlain } from 'node:http';
import { type RequestOptions, request as requestTls } from 'node:https';
import { checkServerIdentity, TLSSocket } from 'node:tls';
import { getProxyForUrl } from 'proxy-from-env';
import { readAtMost } from './input.ts';

export interface HttpRequest extends RequestOptions {
  readonly body?: string | Uint8Array | undefined;
  readonly maxResponseBytes: number;
  /** Without it, an `http:` URL is an error. */
  readonly isPlainAllowed?: boolean;
  /** How long to wait for the response to begin. */
  readonly responseTimeoutMs?: number;
  /** `false` connects directly. By default, HTTPS_PROXY, HTTP_PROXY and NO_PROXY decide, except for loopback addresses. */
  readonly proxy?: string | false | undefined;
  /** Checks the server's certificate, in DER, before anything is sent. It returns the error to fail with. */
  readonly checkPeer?: ((certificate: Buffer | undefined) => Error | undefined) | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

async function routeOf(url: URL, given: HttpRequest['proxy'], signal: AbortSignal): Promise<RequestOptions> {
  const proxy = given ?? (!/^(localhost|127\.[\d.]+|\[::1\])$/.test(url.hostname) && getProxyForUrl(url.href));
  if (!proxy) return { agent: false };
  const { ProxyAgent } = await import('./proxy-agent.ts');
  return {
    // Destroying the request does not close a connection to a proxy that has not responded.
    agent: new ProxyAgent(proxy, { signal }),
    // The agent does not pass an IP address on to TLS, which would then verify the proxy's name or `localhost`.
    checkServerIdentity: (_name, certificate) => checkServerIdentity(url.hostname.replace(/^\[|\]$/g, ''), certificate),
  };
}

/** Returns the response, whatever its status. Redirects are not followed. */
export async function sendRequest(address: string | URL, given: HttpRequest): Promise<HttpResponse> {
  const { body, maxResponseBytes, responseTimeoutMs, proxy, checkPeer, isPlainAllowed, ...options } = given;
  const url = new URL(address);
  const late = new AbortController();
  const signal = AbortSignal.any([late.signal, ...(options.signal ? [options.signal] : [])]);
  const route = await routeOf(url, proxy, signal);
  let timer: NodeJS.Timeout | undefined;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const send = isPlainAllowed && url.protocol === 'http:' ? requestPlain : requestTls;
    const request = send(url, { ...options, ...route, signal }, resolve);
    request.on('error', reject);
    if (responseTimeoutMs !== undefined)
      timer = setTimeout(() => {
        reject(new Error(`no response within ${responseTimeoutMs / 1000} s`));
        late.abort();
      }, responseTimeoutMs);
    if (checkPeer === undefined) return void request.end(body);
    request.on('socket', (socket) => {
      const sendIfTrusted = (): unknown => {
        const error = checkPeer((socket as TLSSocket).getPeerCertificate().raw);
        return error === undefined ? request.end(body) : request.destroy(error);
      };
      // A tunnel has finished its handshake already.
      if (route.agent && socket instanceof TLSSocket) sendIfTrusted();
      else socket.once('secureConnect', sendIfTrusted);
    });
  }).finally(() => clearTimeout(timer));
  const bytes = await readAtMost(response, maxResponseBytes, () => new Error('the response is too large'));
  return { status: response.statusCode ?? 0, headers: response.headers, body: bytes };
}
