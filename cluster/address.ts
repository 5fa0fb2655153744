import { isIP, type Socket } from 'node:net';
import { ClusterError } from './errors.ts';

/** A listen or dial address. `host` has no brackets around an IPv6 address. */
export interface Address {
  readonly secure: boolean;
  readonly host: string;
  readonly port: number;
  /** Normalised `scheme://host:port`; equal addresses have equal texts. */
  readonly text: string;
}

const refuse = (message: string, url: string, hint?: string): never => {
  throw new ClusterError('invalid-argument', message, { url, hint });
};

/**
 * Parses a URL as etcd's flags do: scheme, host and port only.
 * @throws {@link ClusterError} `invalid-argument`, with etcd's message where there is one
 */
export function parseAddress(text: string): Address {
  const match = /^([a-z]+):\/\/(.*?)\/?$/i.exec(text.trim());
  const scheme = match?.[1]?.toLowerCase() ?? '';
  const authority = match?.[2] ?? '';
  if (scheme === 'unix' || scheme === 'unixs') refuse(`unix sockets are not supported: ${text}`, text);
  if (scheme !== 'http' && scheme !== 'https') {
    return refuse(`URL scheme must be http or https: ${text}`, text, 'write it as https://HOST:PORT');
  }
  if (/[/?#@]/.test(authority)) refuse(`URL must not contain a path: ${text}`, text);
  const parts = /^(?:\[([0-9a-f:.]+)\]|([^:[\]]*)):(\d+)$/i.exec(authority);
  if (parts === null) return refuse(`URL address does not have the form "host:port": ${text}`, text);
  return address(scheme === 'https', parts[1] ?? parts[2] ?? '', Number(parts[3]), text);
}

function address(secure: boolean, rawHost: string, port: number, text: string): Address {
  const host = rawHost.toLowerCase();
  const isName = /^[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*\.?$/.test(host);
  if (host === '') refuse(`unexpected empty host (${text})`, text);
  if (isIP(host) === 0 && (!isName || /^[0-9.]+$/.test(host))) refuse(`"${host}" is not a valid host (${text})`, text);
  if (port > 65_535) refuse(`port ${port} is above 65535 (${text})`, text);
  return { secure, host, port, text: textOf(secure, host, port) };
}

const textOf = (secure: boolean, host: string, port: number) =>
  `${secure ? 'https' : 'http'}://${hostPort(host, port)}`;

/** Returns the address with another port, such as the port that the system chose for a listener. */
export const withPort = ({ secure, host }: Address, port: number): Address => ({
  secure,
  host,
  port,
  text: textOf(secure, host, port),
});

/** `host:port` as in URLs, with IPv6 addresses in brackets. */
const hostPort = (host: string, port: number): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

type Remote = Pick<Socket, 'remoteAddress' | 'remotePort'>;

/**
 * The other end's IP address. A socket for both IP versions has IPv4 addresses as `::ffff:10.0.0.1` (RFC 4291 2.5.5.2).
 */
export const remoteAddressOf = ({ remoteAddress }: Remote): string =>
  remoteAddress?.replace(/^::ffff:(?=[\d.]+$)/, '') ?? 'unknown';

/** The other end's address and port, for logs. */
export const remoteHostPort = (socket: Remote): string => hostPort(remoteAddressOf(socket), socket.remotePort ?? 0);

/** Whether the host is 0.0.0.0 or [::], which can be listened on but not connected to. */
export const isUnspecified = (host: string): boolean => host === '0.0.0.0' || /^[0:]+$/.test(host);
