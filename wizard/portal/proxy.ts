import type { RequestOptions } from 'node:https';
import { checkServerIdentity } from 'node:tls';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { getProxyForUrl } from 'proxy-from-env';
import { hostOfUrl, isLoopback } from '../plan/address.js';

/**
 * Returns the options for one request. It goes through `proxy` if that is given, and otherwise follows HTTPS_PROXY and
 * NO_PROXY. A direct request gets a connection of its own.
 */
export function proxyOptionsFor(url: string, proxy?: string): RequestOptions {
  const host = hostOfUrl(new URL(url));
  const chosen = proxy ?? (isLoopback(host) ? '' : getProxyForUrl(url));
  if (chosen === '') return { agent: false };
  return {
    agent: new HttpsProxyAgent(chosen),
    // The agent does not pass an IP address on to TLS, which would then verify the proxy's name or `localhost`.
    checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate),
  };
}
