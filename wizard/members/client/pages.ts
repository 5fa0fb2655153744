import { hostOfUrl, httpsPortOf } from '../../plan/address.ts';
import { sendRequest } from '../../util/http.ts';
import { tunnelOption } from './transport.ts';

const maxResponseBytes = 8 * 1024 * 1024;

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
  const options = { method: post === undefined ? 'GET' : 'POST', headers, body: post, signal, maxResponseBytes };
  const connection = { ...tls, ...tunnel, allowPartialTrustChain: true, proxy: false, isPlainAllowed: true } as const;
  const { status, body } = await sendRequest(url, { ...options, ...connection });
  return { status, body: String(body) };
}
