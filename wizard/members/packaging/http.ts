// Downloads a file.

import { sendRequest } from '../../util/http.ts';

const defaultResponseTimeoutMs = 30_000;
const maxRedirects = 5;
const maxResponseBytes = 256 * 1024 ** 2;

export class NotFoundError extends Error {}

/** Follows redirects, and honours HTTPS_PROXY, HTTP_PROXY and NO_PROXY. */
export async function downloadBytes(
  address: string,
  signal: AbortSignal,
  responseTimeoutMs = defaultResponseTimeoutMs,
): Promise<Buffer> {
  const options = { signal, responseTimeoutMs, maxResponseBytes, isPlainAllowed: true };
  let url = new URL(address);
  for (let redirects = 0; redirects <= maxRedirects; redirects += 1) {
    const { status, headers, body } = await sendRequest(url, options);
    if (status === 200) return body;
    if (status === 404) throw new NotFoundError('HTTP status 404');
    if (status >= 400 || headers.location === undefined) throw new Error(`HTTP status ${status}`);
    const next = new URL(headers.location, url);
    if (url.protocol === 'https:' && next.protocol !== 'https:') throw new Error('it redirects to a URL without TLS');
    url = next;
  }
  throw new Error('too many redirects');
}
