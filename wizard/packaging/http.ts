// Downloads a file. Node.js's fetch ignores proxy settings.

import { get as getPlain, type IncomingMessage } from 'node:http';
import { get as getTls } from 'node:https';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { getProxyForUrl } from 'proxy-from-env';
import { readAtMost } from '../util/input.js';

const defaultResponseTimeoutMs = 30_000;
const maxRedirects = 5;
const maxBytes = 256 * 1024 ** 2;

export class NotFoundError extends Error {}

function get(url: URL, signal: AbortSignal, responseTimeoutMs: number): Promise<IncomingMessage> {
  const proxy = /^(localhost|127\.[\d.]+|\[::1\])$/.test(url.hostname) ? '' : getProxyForUrl(url.href);
  // Destroying the request does not close a connection to a proxy that has not responded.
  const abandoned = new AbortController();
  const agent =
    proxy === '' ? false : new HttpsProxyAgent(proxy, { signal: AbortSignal.any([signal, abandoned.signal]) });
  return new Promise((resolve, reject) => {
    const request = (url.protocol === 'https:' ? getTls : getPlain)(url, { agent, signal });
    const timer = setTimeout(() => {
      reject(new Error(`no response within ${responseTimeoutMs / 1000} s`));
      request.destroy();
      abandoned.abort();
    }, responseTimeoutMs).unref();
    request.on('error', reject).once('response', (response) => {
      clearTimeout(timer);
      resolve(response);
    });
  });
}

/** Follows redirects, and honours HTTPS_PROXY, HTTP_PROXY and NO_PROXY. */
export async function downloadBytes(
  address: string,
  signal: AbortSignal,
  responseTimeoutMs = defaultResponseTimeoutMs,
): Promise<Buffer> {
  let url = new URL(address);
  for (let redirects = 0; redirects <= maxRedirects; redirects += 1) {
    const response = await get(url, signal, responseTimeoutMs);
    const { statusCode = 0, headers } = response;
    if (statusCode === 200) return readAtMost(response, maxBytes, () => new Error('it is too large'));
    response.destroy();
    if (statusCode === 404) throw new NotFoundError('HTTP status 404');
    if (statusCode >= 400 || headers.location === undefined) throw new Error(`HTTP status ${statusCode}`);
    const next = new URL(headers.location, url);
    if (url.protocol === 'https:' && next.protocol !== 'https:') throw new Error('it redirects to a URL without TLS');
    url = next;
  }
  throw new Error('too many redirects');
}
