import { sendRequest } from '../../util/http.ts';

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
  async (url, { method, headers, body, signal }) => {
    const response = await sendRequest(url, {
      method,
      headers: Object.fromEntries(new Headers(headers)),
      body: body?.toString(),
      ca,
      proxy,
      signal,
      maxResponseBytes,
    });
    return new Response(response.body.length === 0 ? null : response.body, {
      status: response.status,
      headers: Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]),
    });
  };
