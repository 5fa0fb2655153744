import { BlockList, isIP, isIPv6 } from 'node:net';
import { unescape as unescapeUrl } from 'node:querystring';
import { ClusterError } from '../errors.ts';

/** The address of a server's client port. */
export interface Endpoint {
  /** The text that was passed in, for messages. */
  readonly text: string;
  readonly secure: boolean;
  /** Host name or address; IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
}

const defaultPort = 2379;

/**
 * Parses `https://host:port`, `http://host:port` or `host:port`. Without a scheme, `secure` selects TLS.
 * @throws {@link ClusterError} `invalid-argument`
 */
export function parseEndpoint(text: string, secure: boolean): Endpoint {
  const full = text.includes('://') ? text : `${secure ? 'https' : 'http'}://${text}`;
  const refuse = (reason: string): never => {
    throw new ClusterError('invalid-argument', `invalid endpoint "${text}": ${reason}`, {
      endpoint: text,
      hint: 'use the form https://10.0.0.1:2379',
    });
  };
  if (!URL.canParse(full)) return refuse('it is not a URL');
  const { protocol, hostname, port, pathname, username } = new URL(full);
  if (protocol !== 'https:' && protocol !== 'http:') return refuse(`the scheme ${protocol} is neither https nor http`);
  if (hostname === '') return refuse('it has no host');
  if (pathname !== '/' || username !== '') return refuse('only scheme, host and port are allowed');
  return {
    text,
    secure: protocol === 'https:',
    host: hostname.replace(/^\[(.*)\]$/, '$1'),
    port: portOf(full, port),
  };
}

/** Node's `URL` drops a port that is the scheme's default, 443 or 80, so this recovers it from the text. */
function portOf(full: string, port: string): number {
  if (port !== '') return Number(port);
  if (full.endsWith(':443')) return 443;
  return full.endsWith(':80') ? 80 : defaultPort;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Proxy variables: `grpc_proxy` of other gRPC libraries, and the HTTPS ones that etcdctl honours. */
const variables = ['grpc_proxy', 'HTTPS_PROXY', 'https_proxy'] as const;

/** Loopback and private networks (RFC 1918, 3927, 4193), which this client reaches without a proxy. */
const near = new BlockList();
for (const [network, prefix] of [
  ...([
    ['127.0.0.0', 8],
    ['10.0.0.0', 8],
    ['172.16.0.0', 12],
    ['192.168.0.0', 16],
    ['169.254.0.0', 16],
  ] as const),
  ...([
    ['::1', 128],
    ['fc00::', 7],
    ['fe80::', 10],
  ] as const),
])
  near.addSubnet(network, prefix, isIPv6(network) ? 'ipv6' : 'ipv4');

const isWithin = (list: BlockList, host: string): boolean =>
  isIP(host) !== 0 && list.check(host, isIPv6(host) ? 'ipv6' : 'ipv4');

/** Checks one item of `no_proxy`: `*`, `host`, `.domain`, `host:port`, an address, or a network such as 10.0.0.0/8. */
function isExempt({ host, port }: Endpoint, part: string): boolean {
  const [, network = '', prefix = ''] = /^([\d.]+|[\da-f:]+)\/(\d{1,3})$/i.exec(part) ?? [];
  const kind = isIPv6(network) ? 'ipv6' : 'ipv4';
  if (isIP(network) !== 0 && Number(prefix) <= (kind === 'ipv6' ? 128 : 32)) {
    const list = new BlockList();
    list.addSubnet(network, Number(prefix), kind);
    return isWithin(list, host);
  }
  const name = part
    .toLowerCase()
    .replace(`:${port}`, '')
    .replace(/^\*?\./, '')
    .replace(/^\[(.*)\]$/, '$1');
  return part === '*' || (name !== '' && (host.toLowerCase() === name || host.toLowerCase().endsWith(`.${name}`)));
}

interface HttpProxy {
  readonly variable: string;
  /** The proxy's URL, without user name and password. */
  readonly url: string;
  /** `HOST:PORT` */
  readonly address: string;
  /** `USER:PASSWORD` */
  readonly credentials: string | undefined;
}

/** The proxy through which to reach an endpoint. Undefined if there is none, or if its variable is not an http URL. */
export const proxyForEndpoint = (endpoint: Endpoint, environment: Environment): HttpProxy | undefined =>
  isWithin(near, endpoint.host) ? undefined : configuredProxy(endpoint, environment);

/**
 * Finds a proxy that etcdctl would use although this client connects directly. etcdctl 3.5 and later use a proxy even
 * for private addresses.
 * @returns a warning and its hint, or undefined if both connect in the same way
 */
export function findEtcdctlProxy(
  endpoints: readonly string[],
  environment: Environment,
): { readonly what: string; readonly hint: string } | undefined {
  const ofGo = { ...environment, grpc_proxy: undefined, no_grpc_proxy: undefined };
  const affected = endpoints.flatMap((text) => {
    const endpoint = parseEndpoint(text, true);
    const proxy = isWithin(near, endpoint.host) ? configuredProxy(endpoint, ofGo) : undefined;
    return proxy === undefined ? [] : { host: endpoint.host, proxy };
  });
  const proxy = affected[0]?.proxy;
  if (proxy === undefined) return undefined;
  const hosts = [...new Set(affected.map(({ host }) => host))].join(',');
  return {
    what: `Quorate connects directly, but etcdctl 3.5 and later use the proxy ${proxy.url} (${proxy.variable})`,
    hint: `if they time out, add ${hosts} to ${environment.NO_PROXY ? 'NO_PROXY' : 'no_proxy'}`,
  };
}

const loopback = /^(127(\.\d+){3}|::1|(.*\.)?localhost)$/i;

function configuredProxy(endpoint: Endpoint, environment: Environment): HttpProxy | undefined {
  const variable = variables.find((name) => environment[name]);
  if (variable === undefined || loopback.test(endpoint.host)) return undefined;
  const exempt = environment.no_grpc_proxy || environment.NO_PROXY || environment.no_proxy || '';
  if (exempt.split(',').some((part) => isExempt(endpoint, part.trim()))) return undefined;
  const value = environment[variable] ?? '';
  const text = value.includes('://') ? value : `http://${value}`;
  if (!URL.canParse(text) || !text.startsWith('http://')) return undefined;
  const { origin, hostname, port, username, password } = new URL(text);
  const credentials = username === '' ? undefined : unescapeUrl(`${username}:${password}`);
  return { variable, url: origin, address: `${hostname}:${port || 80}`, credentials };
}
