// The combinations of settings with which etcd does not start: `Config.Validate`, its listeners and `VerifyBootstrap`.
// Those that a plan can have are in plan/flag-rules.ts.

import { canonicalHost, isIpAddress } from '../../plan/address.ts';
import { addressOf, findFlagRefusals } from '../../plan/flag-rules.ts';
import { type FlagUrl, isValidUrl } from '../../plan/flag-values.ts';
import { doctorErrorFinding } from '../finding.ts';
import {
  type ConfiguredMember,
  initialCluster,
  isFlagEnabled,
  isSecure,
  listenUrls,
  type SettingsRule,
  type TlsFlagPrefix,
  tlsFlagPrefixes,
  urlsOf,
} from './member.ts';
import { isResolved } from './values.ts';

type Refusal = readonly [what: string, hint: string | undefined];
type Check = (member: ConfiguredMember) => readonly Refusal[];

const isCheckable = (url: FlagUrl): boolean => /^https?$/.test(url.scheme) && isResolved(url.text) && isValidUrl(url);
export const allListenUrls = (member: ConfiguredMember): FlagUrl[] =>
  [...listenUrls(member, ''), ...listenUrls(member, 'peer-'), ...urlsOf(member, 'listen-metrics-urls')].filter(
    isCheckable,
  );

const sharedWithPlans: Check = (member) => {
  const { settings, gaps, release } = member;
  const read = (flag: string): string | undefined => {
    const value = settings.get(flag) ?? (gaps.length === 0 ? '' : undefined);
    return value !== undefined && isResolved(value) ? value : undefined;
  };
  const httpFlag = settings.has('listen-client-http-urls') ? 'listen-client-http-urls' : 'listen-client-urls';
  const servesHttps = urlsOf(member, httpFlag).some(isSecure);
  return findFlagRefusals({ read, listeners: allListenUrls(member), servesHttps, release }).map(({ what, hint }) => [
    what,
    hint,
  ]);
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
const mayBeSame = (a: FlagUrl, b: FlagUrl): boolean =>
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

const checks = [sharedWithPlans, advertised, keyPairs, discovery, firstStart];

export const startupFailureRule: SettingsRule = (member) =>
  checks
    .flatMap((check) => check(member))
    .map(([what, hint]) => doctorErrorFinding('settings-refused', member.where, what, hint));
