// The URLs on which a member listens for clients and for metrics.

import { hostOfUrl, httpsUrl, isIpAddress, isLoopback, isUnspecified } from './address.ts';
import type { Member, Settings } from './plan.ts';
import { listenAddress, metricsPort, peerHostOf, peerListenAddress } from './plan.ts';

/** In `settings`, these add to the member's own listeners. */
export const listenerFlags = ['listen-client-urls', 'listen-metrics-urls'] as const;
type ListenerFlag = (typeof listenerFlags)[number];

interface Listener {
  readonly isSecure: boolean;
  readonly host: string;
  readonly port: number;
}

export const splitUrls = (list: Settings[string] = ''): string[] => String(list).match(/[^,\s]+/g) ?? [];

/** Undefined unless it is an HTTP or HTTPS URL with an address and a port. */
export function parseListener(text: string): Listener | undefined {
  const [, scheme, port] = /^(https?):\/\/[^/@]+:(\d+)$/.exec(text) ?? [];
  if (scheme === undefined || !URL.canParse(text)) return undefined;
  const host = hostOfUrl(new URL(text)).replace(/^localhost$/, '127.0.0.1');
  return isIpAddress(host) ? { isSecure: scheme === 'https', host, port: Number(port) } : undefined;
}

/** Whether a listener at `url` takes the address and port of `other`. */
function occupies(url: string, other: string): boolean {
  const one = parseListener(url);
  const two = parseListener(other);
  return one !== undefined && one.port === two?.port && (one.host === two.host || isUnspecified(one.host));
}

/** Whether a listener at `url` serves the clients of `other`. */
export const covers = (url: string, other: string): boolean =>
  occupies(url, other) && parseListener(url)?.isSecure === parseListener(other)?.isSecure;

/**
 * The URLs on which a member listens without any setting. A member with a host of its own also listens on the loopback
 * address, as kubeadm's etcd does. So does a local member whose peers use that address, so that kits from before
 * `apply --listen` keep working.
 */
export function ownListeners(member: Member, hasOwnHost: boolean): Record<ListenerFlag, readonly string[]> {
  const host = listenAddress(member);
  const ofFamily = host.includes(':') ? '::1' : '127.0.0.1';
  const wanted = hasOwnHost ? [ofFamily] : [peerHostOf(member)].filter(isLoopback);
  const loopback = isUnspecified(host) || isLoopback(host) ? [] : wanted;
  return {
    'listen-client-urls': [host, ...loopback].map((each) => httpsUrl(each, member.clientPort)),
    'listen-metrics-urls': hasOwnHost ? [`http://127.0.0.1:${metricsPort(member)}`] : [],
  };
}

/**
 * Adds the URLs of a setting to the member's own. If two occupy the same address and port, only one is kept, because
 * the member could not start with both.
 */
function mergeListeners(own: readonly string[], added: Settings[string] | undefined): string {
  let merged = own;
  for (const url of splitUrls(added)) {
    merged = merged.filter((each) => !occupies(url, each));
    if (!merged.some((each) => occupies(each, url))) merged = [...merged, url];
  }
  return merged.join(',');
}

/** The values of a member's flags for listening. Without a host of its own, that for metrics is empty. */
export function listenFlagsOf(member: Member, settings: Settings, hasOwnHost: boolean) {
  const own = ownListeners(member, hasOwnHost);
  const merge = (flag: ListenerFlag): string => mergeListeners(own[flag], settings[flag]);
  return {
    'listen-client-urls': merge('listen-client-urls'),
    'listen-peer-urls': httpsUrl(peerListenAddress(member), member.peerPort),
    'listen-metrics-urls': merge('listen-metrics-urls'),
  };
}

/**
 * Removes the listeners at a specific address from the settings. A member that moves to another host can't use the old
 * host's addresses.
 */
export function withoutHostListeners(settings: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const entries = Object.entries(settings).flatMap(([name, value]) => {
    if (!listenerFlags.some((flag) => flag === name)) return [[name, value]];
    const urls = splitUrls(String(value)).filter((url) => {
      const host = parseListener(url)?.host ?? '';
      return isUnspecified(host) || isLoopback(host);
    });
    return urls.length === 0 ? [] : [[name, urls.join(',')]];
  });
  return Object.fromEntries(entries);
}
