// The combinations of flags with which a member does not start. The plan applies these rules to the flags that it would
// write, and `doctor` to those that it reads from files. Rules about flags that no plan can set are `doctor`'s own.

import { checkRaftTimes, checkTlsVersions, type FlagFinding } from '#cluster/settings';
import type { Finding } from '../util/errors/finding.ts';
import { canonicalHost, isIpAddress, isUnspecified } from './address.ts';
import { type EtcdVersion, isReleaseBefore } from './etcd-flags.ts';
import type { FlagUrl } from './flag-values.ts';

export interface MemberFlags {
  /** Returns an empty text for a flag that is not set, and undefined if its value is unknown. */
  readonly read: (flag: string) => string | undefined;
  /** The TCP addresses that it listens on, as far as they are known. */
  readonly listeners: readonly FlagUrl[];
  /** Whether it serves HTTP to clients over TLS. */
  readonly servesHttps: boolean;
  /** Undefined if it is unknown, and for the included store. */
  readonly release: EtcdVersion | undefined;
}

export interface FlagRefusal extends Finding {
  /** The flags that cause it, the likeliest mistake first. */
  readonly flags: readonly string[];
}

type FlagRule = (member: MemberFlags) => readonly FlagRefusal[];

/** The address that etcd uses without a lookup. */
export const addressOf = ({ host }: FlagUrl): string => (host === 'localhost' ? '127.0.0.1' : canonicalHost(host));

const listenAddresses: FlagRule = ({ listeners }) =>
  listeners
    .filter((url) => !isIpAddress(addressOf(url)))
    .map(({ flag, text }) => ({
      flags: [flag],
      what: `--${flag}=${text} is not an IP address`,
      hint: 'listen on an address of the host, or on 0.0.0.0',
    }));

const collide = (a: FlagUrl, b: FlagUrl): boolean =>
  Number(a.port) === Number(b.port) &&
  // One listener serves all client URLs with the same address.
  !(a.flag === b.flag && a.host === b.host && (a.flag === 'listen-client-urls' || a.text === b.text)) &&
  (addressOf(a) === addressOf(b) || isUnspecified(a.host) || isUnspecified(b.host));

const sharedPorts: FlagRule = ({ listeners }) => {
  const urls = listeners.filter(({ port }) => Number(port) !== 0).slice(0, 100);
  return urls.flatMap((url, at) =>
    urls
      .slice(0, at)
      .filter((other) => collide(other, url))
      .map((other) => ({
        flags: [url.flag, other.flag],
        what: `${other.text} and ${url.text} need the same port`,
        hint: 'remove one, or use another port; 0.0.0.0 includes every address',
      })),
  );
};

/** The included store follows etcd's `Config.Validate`, so its checks serve both engines. */
const fromStore = (findings: readonly FlagFinding[], flags: readonly string[], fallbackHint: string): FlagRefusal[] =>
  findings.map(({ message, hint = fallbackHint }) => ({ flags, what: message, hint }));

const raftTimes: FlagRule = ({ read }) => {
  const flags = ['election-timeout', 'heartbeat-interval'];
  const [election, heartbeat] = flags.map(read);
  if (election === undefined || heartbeat === undefined) return [];
  const hint = 'the election timeout must be at least five heartbeat intervals, and at most 50000';
  return fromStore(checkRaftTimes(Number(heartbeat || 100), Number(election || 1000)), flags, hint);
};

const tlsVersions: FlagRule = ({ read }) => {
  if (read('tls-min-version') !== 'TLS1.3') return [];
  const max = read('tls-max-version') === 'TLS1.2' ? 'TLSv1.2' : undefined;
  const findings = checkTlsVersions('TLSv1.3', max, Boolean(read('cipher-suites')));
  return fromStore(findings, ['tls-min-version'], 'remove --tls-min-version or --tls-max-version');
};

/** Go's HTTP/2 server requires one of these (RFC 7540, section 9.2.2). The peer port does not use it. */
const http2Suites = ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'];

const suitesForHttp2: FlagRule = ({ read, servesHttps }) => {
  const suites = read('cipher-suites');
  if (!suites || !servesHttps || read('tls-min-version') === 'TLS1.3') return [];
  if (http2Suites.some((suite) => suites.includes(suite))) return [];
  const what = 'none of the suites uses AES_128_GCM_SHA256 with ECDHE, which HTTP/2 requires: etcd would not start';
  return [{ flags: ['cipher-suites'], what, hint: `add ${http2Suites.join(' or ')} to --cipher-suites` }];
};

interface RejectedValue {
  readonly flag: string;
  readonly value: RegExp;
  /** The first release that exits, and the first later one that does not. */
  readonly releases: readonly [since: EtcdVersion, fixed: EtcdVersion];
  /** Another flag with which they accept it. */
  readonly unless?: { readonly flag: string; readonly value: string };
  /** By default, the flag is to be removed. */
  readonly hint?: string;
}

/** All releases of these minor versions. */
const minors = (first: number, last = Number.POSITIVE_INFINITY): RejectedValue['releases'] => [
  [3, first, 0],
  Number.isFinite(last) ? [3, last + 1, 0] : [4, 0, 0],
];

/** The releases of a minor version before this one. */
const before = (minor: number, patch: number): RejectedValue['releases'] => [
  [3, minor, 0],
  [3, minor, patch],
];

/**
 * The values that only some releases accept. `etcd --version` checks none of them. A release that lacks the whole flag
 * ignores its variable: see etcd-flags.ts.
 */
const rejectedValues: readonly RejectedValue[] = [
  // embed/config_logging.go. The default logger of 3.4 takes a single output, and no file.
  { flag: 'logger', value: /^capnslog$/, releases: minors(5), hint: 'set logger to zap' },
  ...['log-outputs', 'log-output'].map((flag) => ({
    flag,
    value: /^(?!(default|stdout|stderr)?$)/,
    releases: minors(4, 4),
    unless: { flag: 'logger', value: 'zap' },
    hint: 'set logger to zap',
  })),
  // etcdmain/config.go
  { flag: 'v2-deprecation', value: /^not-yet$/, releases: minors(6) },
  { flag: 'v2-deprecation', value: /^write-only-skip-check$/, releases: before(5, 32) },
  { flag: 'v2-deprecation', value: /^write-only-skip-check$/, releases: before(6, 13) },
  { flag: 'v2-deprecation', value: /^(?!(not-yet|write-only(-skip-check|-drop-data)?|gone)?$)/, releases: minors(5) },
  // features/etcd_features.go
  ...['FastLeaseKeepAlive', 'PriorityRequest'].map((gate) => ({
    flag: 'feature-gates',
    value: new RegExp(`\\b${gate}\\b`),
    releases: minors(6, 6),
    hint: `remove ${gate} from feature-gates`,
  })),
  // auth/options.go
  {
    flag: 'auth-token',
    value: /\bsign-method=EdDSA\b/,
    releases: minors(4, 5),
    hint: 'use another sign-method, such as ES256',
  },
];

/** Finds the values with which this release exits, although other releases accept them. */
export function findRejectedValues({ read, release }: Pick<MemberFlags, 'read' | 'release'>): readonly FlagRefusal[] {
  if (release === undefined) return [];
  return rejectedValues.flatMap(({ flag, value, releases: [since, fixed], unless, hint = `remove ${flag}` }) => {
    const given = read(flag) ?? '';
    if (isReleaseBefore(release, since) || !isReleaseBefore(release, fixed) || !value.test(given)) return [];
    if (unless !== undefined && [unless.value, undefined].includes(read(unless.flag))) return [];
    return { flags: [flag], what: `etcd ${release.join('.')} does not start with the setting ${flag}: ${given}`, hint };
  });
}

const rules: readonly FlagRule[] = [
  listenAddresses,
  sharedPorts,
  raftTimes,
  tlsVersions,
  suitesForHttp2,
  findRejectedValues,
];

export const findFlagRefusals = (member: MemberFlags): readonly FlagRefusal[] => rules.flatMap((rule) => rule(member));
