import { request as requestPlain } from 'node:http';
import { request as requestTls } from 'node:https';
import { hostOfUrl, httpsPortOf } from '../plan/address.js';
import { readAtMost } from '../util/input.js';
import { tunnelOption } from './transport.js';

const maxBytes = 8 * 1024 * 1024;

export interface TlsCredentials {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

/**
 * Fetches a page from a member's client port, such as its metrics.
 * @param post - the body of a POST request
 */
export async function fetchPage(
  url: string,
  tls: TlsCredentials,
  signal: AbortSignal,
  post?: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<{ status: number; body: string }> {
  const tunnel = await tunnelOption(hostOfUrl(new URL(url)), httpsPortOf(new URL(url)));
  return new Promise((resolve, reject) => {
    const request = url.startsWith('https:') ? requestTls : requestPlain;
    const method = post === undefined ? 'GET' : 'POST';
    const options = { method, headers, ...tls, ...tunnel, allowPartialTrustChain: true, agent: false, signal };
    const asked = request(url, options, (response) => {
      const body = readAtMost(response, maxBytes, () => new Error('response too large'));
      resolve(body.then((bytes) => ({ status: response.statusCode ?? 0, body: String(bytes) })));
    });
    asked.once('error', reject);
    asked.end(post);
  });
}
