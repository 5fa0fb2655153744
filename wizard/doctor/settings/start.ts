// The combinations of settings with which etcd does not start: `Config.Validate`, its listeners and `VerifyBootstrap`.

import { canonicalHost, isIpAddress, isUnspecified } from '../../plan/address.ts';
import { isReleaseBefore } from '../../plan/etcd-flags.ts';
import { doctorErrorFinding } from '../finding.ts';
import { isValidUrl } from './flag-values.ts';
import {
  type ConfiguredMember,
  initialCluster,
  isFlagEnabled,
  isSecure,
  listenUrls,
  type MemberUrl,
  type SettingsRule,
  type TlsFlagPrefix,
  tlsFlagPrefixes,
  urlsOf,
} from './member.ts';
import { isResolved } from './values.ts';

type Refusal = readonly [what: string, hint: string];
type Check = (member: ConfiguredMember) => readonly Refusal[];

const isCheckable = (url: MemberUrl): boolean => /^https?$/.test(url.scheme) && isResolved(url.text) && isValidUrl(url);
const addressOf = ({ host }: MemberUrl): string => (host === 'localhost' ? '127.0.0.1' : canonicalHost(host));
export const allListenUrls = (member: ConfiguredMember): MemberUrl[] =>
  [...listenUrls(member, ''), ...listenUrls(member, 'peer-'), ...urlsOf(member, 'listen-metrics-urls')].filter(
    isCheckable,
  );

const listenAddresses: Check = (member) =>
  allListenUrls(member)
    .filter((url) => !isIpAddress(addressOf(url)))
    .map(({ flag, text }) => [
      `--${flag}=${text} is not an IP address`,
      'listen on an address of the host, or on 0.0.0.0',
    ]);

const sharedPorts: Check = (member) => {
  const urls = allListenUrls(member)
    .filter(({ port }) => port !== '0')
    .slice(0, 100);
  const collide = (a: MemberUrl, b: MemberUrl): boolean =>
    a.port === b.port &&
    // One listener serves all client URLs with the same address.
    !(a.flag === b.flag && a.host === b.host && (a.flag === 'listen-client-urls' || a.text === b.text)) &&
    (addressOf(a) === addressOf(b) || isUnspecified(a.host) || isUnspecified(b.host));
  return urls.flatMap((url, at) =>
    urls
      .slice(0, at)
      .filter((other) => collide(other, url))
      .map(
        (other): Refusal => [
          `${other.text} and ${url.text} need the same port`,
          'remove one, or use another port; 0.0.0.0 includes every address',
        ],
      ),
  );
};

const advertised: Check = (member) => {
  const { settings, isFromFile, gaps } = member;
  const hostless = urlsOf(member, 'advertise-client-urls', 'initial-advertise-peer-urls').filter(
    (url) => isCheckable(url) && url.host === '',
  );
  const isProxy = (settings.get('proxy') ?? 'off') !== 'off' || settings.has('discovery');
  const isMissing =
    settings.has('listen-client-urls') &&
    !settings.has('advertise-client-urls') &&
    !isFromFile &&
    !isProxy &&
    gaps.length === 0;
  const hint = 'set the URL at which others reach this member';
  return [
    ...hostless.map(({ flag, text }): Refusal => [`--${flag}=${text} has no host`, hint]),
    ...(isMissing ? [['--listen-client-urls is set without --advertise-client-urls', hint] as const] : []),
  ];
};

const timeouts: Check = ({ settings, gaps }) => {
  const heartbeat = settings.get('heartbeat-interval');
  const election = settings.get('election-timeout');
  if (gaps.length > 0 && (heartbeat === undefined || election === undefined)) return [];
  const heartbeatMs = Number(heartbeat ?? 100);
  const electionMs = Number(election ?? 1000);
  if (!(heartbeatMs <= 0 || electionMs < 5 * heartbeatMs || electionMs > 50_000)) return [];
  const hint = 'the election timeout must be at least five heartbeat intervals, and at most 50000';
  return [[`--election-timeout=${electionMs} with --heartbeat-interval=${heartbeatMs}`, hint]];
};

const tlsVersions: Check = ({ settings }) => {
  if (settings.get('tls-min-version') !== 'TLS1.3') return [];
  if (settings.get('tls-max-version') === 'TLS1.2')
    return [['--tls-min-version is above --tls-max-version', 'remove one of them']];
  return settings.has('cipher-suites')
    ? [['--cipher-suites with --tls-min-version=TLS1.3', 'remove --cipher-suites']]
    : [];
};

/** Go's HTTP/2 server requires one of these (RFC 7540, section 9.2.2). The peer port does not use it. */
const requiredSuites = ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'];

const http2Suites: Check = (member) => {
  const { settings } = member;
  const suites = settings.get('cipher-suites');
  if (suites === undefined || !isResolved(suites) || settings.get('tls-min-version') === 'TLS1.3') return [];
  const flag = settings.has('listen-client-http-urls') ? 'listen-client-http-urls' : 'listen-client-urls';
  if (!urlsOf(member, flag).some(isSecure) || requiredSuites.some((suite) => suites.includes(suite))) return [];
  return [['--cipher-suites lacks the suite that HTTP/2 requires', `add ${requiredSuites.join(' or ')}`]];
};

const logger: Check = ({ settings, release }) =>
  settings.get('logger') === 'capnslog' && release !== undefined && !isReleaseBefore(release, [3, 5])
    ? [['--logger=capnslog was removed in etcd 3.5', 'use --logger=zap']]
    : [];

/** Whether etcd loads the certificate files of a port. It always loads those with which it connects to its peers. */
export const loadsCertificates = (member: ConfiguredMember, prefix: TlsFlagPrefix): boolean =>
  prefix === 'peer-' || [...listenUrls(member, ''), ...urlsOf(member, 'listen-metrics-urls')].some(isSecure);

const keyPairs: Check = (member) =>
  tlsFlagPrefixes.flatMap((prefix): Refusal[] => {
    const { settings, gaps } = member;
    const flags = [`${prefix}cert-file`, `${prefix}key-file`];
    const missing = flags.filter((flag) => !settings.has(flag));
    const hint = `set --${flags.join(' and --')}`;
    if (gaps.length > 0 || missing.length === 0 || !loadsCertificates(member, prefix)) return [];
    if (missing.length === 1) return [[`--${missing[0]} is missing`, hint]];
    const secure = [
      ...listenUrls(member, prefix),
      ...(prefix === '' ? urlsOf(member, 'listen-metrics-urls') : []),
    ].find(isSecure);
    const isAutomatic =
      isFlagEnabled(settings.get(`${prefix}auto-tls`)) || !isResolved(settings.get(`${prefix}auto-tls`) ?? '');
    return secure === undefined || isAutomatic ? [] : [[`--${secure.flag}=${secure.text} has no certificate`, hint]];
  });

const discovery: Check = ({ settings }) => {
  const ways = ['initial-cluster', 'discovery', 'discovery-srv'].filter(
    (flag) => settings.has(flag) && isResolved(settings.get(flag) ?? ''),
  );
  return ways.length > 1
    ? [[`--${ways.join(' and --')} are both set`, 'use only one way to find the other members']]
    : [];
};

/**
 * etcd resolves host names before it compares URLs, so two different names may be equal. It does not resolve localhost.
 */
const mayBeSame = (a: MemberUrl, b: MemberUrl): boolean =>
  a.scheme === b.scheme &&
  a.port === b.port &&
  (canonicalHost(a.host) === canonicalHost(b.host) || [a, b].some((url) => !isIpAddress(addressOf(url))));

/** etcd only reads the initial cluster while its data folder is empty. */
const firstStart: Check = (member) => {
  const { settings, gaps } = member;
  const name = settings.get('name') ?? 'default';
  const advertisedUrls = urlsOf(member, 'initial-advertise-peer-urls');
  const isDiscovered = ['discovery', 'discovery-srv', 'discovery-token'].some((flag) => settings.has(flag));
  const given = settings.get('initial-cluster');
  // With a name of its own, the default is a cluster of this member alone.
  const isDefault = given === undefined || given === 'default=http://localhost:2380';
  if (gaps.length > 0 || isDiscovered || !isResolved(`${name}${given}`) || (isDefault && name !== 'default')) return [];
  const members = initialCluster(
    isDefault ? { ...member, settings: new Map([['initial-cluster', 'default=http://localhost:2380']]) } : member,
  );
  const refuse = (what: string, hint: string): Refusal[] => [[`on its first start: ${what}`, hint]];
  const invalid = members.find(({ url }) => !isValidUrl(url));
  if (invalid !== undefined)
    return refuse(
      `--initial-cluster has no valid URL for ${invalid.name}`,
      'use NAME=https://HOST:PORT, separated by commas',
    );
  const own = members.filter((each) => each.name === name).map(({ url }) => url);
  if (own.length === 0)
    return refuse(`--initial-cluster does not contain the name ${name}`, 'set --name to one of its names');
  if (new Set(members.map(({ url }) => url.text)).size < members.length)
    return refuse('--initial-cluster has a URL twice', 'give each member its own URL');
  if (settings.get('initial-cluster-state') === 'existing' || !advertisedUrls.every(isCheckable)) return [];
  if (own.length === advertisedUrls.length && own.every((url) => advertisedUrls.some((other) => mayBeSame(url, other))))
    return [];
  const [listed, announced] = [own, advertisedUrls].map((urls) => urls.map(({ text }) => text).join(','));
  const isRepeated = own.length > Math.max(1, advertisedUrls.length);
  return refuse(
    `--initial-cluster has ${name}=${listed}, but --initial-advertise-peer-urls is ${announced}`,
    isRepeated ? `the name ${name} is repeated: give each member a name of its own` : 'use the same URLs in both',
  );
};

const checks = [
  listenAddresses,
  sharedPorts,
  advertised,
  timeouts,
  tlsVersions,
  http2Suites,
  logger,
  keyPairs,
  discovery,
  firstStart,
];

export const startupFailureRule: SettingsRule = (member) =>
  checks
    .flatMap((check) => check(member))
    .map(([what, hint]) => doctorErrorFinding('settings-refused', member.where, what, hint));
