import type { Agent } from 'node:http';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { getProxyForUrl } from 'proxy-from-env';
import { hostOfUrl, isLoopback } from '../plan/address.js';

/** The agent for one request: through this proxy, or that of HTTPS_PROXY and NO_PROXY, or a direct connection of its own. */
export function proxyAgentFor(url: string, proxy?: string): Agent | false {
  const chosen = proxy ?? (isLoopback(hostOfUrl(new URL(url))) ? '' : getProxyForUrl(url));
  return chosen === '' ? false : new HttpsProxyAgent(chosen);
}
