import { isIP } from 'node:net';
import { quoteValue } from '../util/format.ts';
import { isLoopback, isUnusableAddress } from './address.ts';
import { portRule, type ValidationRule } from './rules.ts';

/** Where the portal listens. */
export interface ListenAddress {
  /** Undefined for all addresses. */
  readonly host: string | undefined;
  readonly port: number;
}

/** Parses `ADDRESS`, `ADDRESS:PORT` and `[ADDRESS]:PORT`. */
function parseListen(text: string): { readonly host: string; readonly port?: number } | undefined {
  if (isIP(text) !== 0) return { host: text };
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(text) ?? [];
  const host = plain === 'localhost' ? '127.0.0.1' : (bracketed ?? plain ?? '');
  if (isIP(host) !== (bracketed === undefined ? 4 : 6)) return undefined;
  return port === undefined ? { host } : { host, port: Number(port) };
}

export const listenRule: ValidationRule<string> = (value) => {
  const parsed = parseListen(value);
  const hint = 'examples: 127.0.0.1:8443, 0.0.0.0, "[::1]:8443"';
  if (parsed === undefined) return { what: `${quoteValue(value)} is not an IP address with an optional port`, hint };
  if (isUnusableAddress(parsed.host)) return { what: `${parsed.host} is a multicast or broadcast address`, hint };
  return parsed.port === undefined ? undefined : portRule(parsed.port);
};

export function listenAddressOf(portal: { host: string; port: number; listen?: string }): ListenAddress {
  const { host, port, listen } = portal;
  const parsed = listen === undefined ? undefined : parseListen(listen);
  if (parsed !== undefined) return { port, ...parsed };
  if (!isLoopback(host)) return { host: undefined, port };
  return { host: isIP(host) === 0 ? '127.0.0.1' : host, port };
}
