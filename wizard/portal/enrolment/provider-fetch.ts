import { request } from 'node:https';
import { readAtMost } from '../../util/input.js';
import { proxyOptionsFor } from '../proxy.js';

const maxResponseBytes = 1024 * 1024;

/** The part of `fetch` that openid-client and jose use. */
export type ProviderFetch = (
  url: string,
  init: {
    readonly method: string;
    readonly headers: ConstructorParameters<typeof Headers>[0];
    readonly body?: unknown;
    readonly signal?: AbortSignal | undefined;
  },
) => Promise<Response>;

/** Creates a `fetch` with a CA and a proxy, which Node.js's own does not accept. It does not follow redirects. */
export const providerFetch =
  (ca: string | undefined, proxy: string | undefined): ProviderFetch =>
  (url, { method, headers, body, signal }) =>
    new Promise((resolve, reject) => {
      const options = {
        method,
        headers: Object.fromEntries(new Headers(headers)),
        ...proxyOptionsFor(url, proxy),
        ca,
        signal,
      };
      const sent = request(url, options, (response) => {
        const read = async (): Promise<Response> => {
          const bytes = await readAtMost(response, maxResponseBytes, () => new Error('the response is too large'));
          const received = Object.entries(response.headers).map(([name, value]): [string, string] => [
            name,
            String(value),
          ]);
          return new Response(bytes.length === 0 ? null : bytes, {
            status: response.statusCode ?? 502,
            headers: received,
          });
        };
        resolve(read());
      });
      sent.on('error', reject);
      sent.end(body === undefined || body === null ? undefined : String(body));
    });
