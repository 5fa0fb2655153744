// Mistakes with which a member starts, but is open, unreachable, or does not survive an upgrade.

import { isLoopback, isUnspecified } from '../../plan/address.js';
import { type DoctorFinding, error, note, warning } from '../finding.js';
import { etcdFlags, hasFlag } from './etcd-flags.js';
import { removalHint } from './flag-values.js';
import {
  type ConfiguredMember,
  initialCluster,
  isOn,
  isSecure,
  listenUrls,
  type MemberUrl,
  type Prefix,
  prefixes,
  type Rule,
  requiresCertificate,
  urlsOf,
  usesAutoTls,
} from './member.js';

const advertiseFlags = { '': 'advertise-client-urls', 'peer-': 'initial-advertise-peer-urls' } as const;

const isPlain = ({ scheme }: MemberUrl): boolean => scheme === 'http';
const isRemote = ({ host }: MemberUrl): boolean => !isLoopback(host);

/** The URLs at which a client needs no certificate. It can then read all keys, unless auth is enabled in the store. */
export const anonymousUrls = (member: ConfiguredMember): MemberUrl[] =>
  listenUrls(member, '').filter(
    (url) => isPlain(url) || (isSecure(url) && member.gaps.length === 0 && !requiresCertificate(member, '')),
  );

const deadAddresses: Rule = (member) => {
  const hasRemotePeers = initialCluster(member).some(
    ({ url }) => isRemote(url) && !isUnspecified(url.host) && url.host !== '',
  );
  const isCluster = new Set(initialCluster(member).map(({ name }) => name)).size > 1;
  const hint =
    'use an address that other hosts can reach and that its certificate contains; 0.0.0.0 is for --listen-… only';
  return Object.values(advertiseFlags).flatMap((flag) => {
    const urls = member.settings.has(flag) ? urlsOf(member, flag) : [];
    const dead = urls.filter(({ host }) => isUnspecified(host) || (isCluster && hasRemotePeers && isLoopback(host)));
    const report = isCluster && dead.length === urls.length ? error : warning;
    return dead.map(({ text }) => report('dead-address', member.where, `--${flag}=${text}`, hint));
  });
};

function plainFindings(member: ConfiguredMember, prefix: Prefix): DoctorFinding[] {
  const { settings, where } = member;
  const listened = listenUrls(member, prefix);
  const describe = ({ flag, text }: MemberUrl): string =>
    `--${flag}=${text}${settings.has(flag) ? '' : ' (the default)'}`;
  const certificate = `${prefix}cert-file`;
  if (!settings.has(certificate)) {
    const open = listened.find((url) => isPlain(url) && isRemote(url));
    const code = prefix === 'peer-' && settings.has('cert-file') ? 'peers-bare' : 'without-tls';
    return open === undefined ? [] : [error(code, where, describe(open))];
  }
  const advertised = settings.has(advertiseFlags[prefix]) ? urlsOf(member, advertiseFlags[prefix]) : [];
  return [...listened, ...advertised]
    .filter(isPlain)
    .map((url) =>
      (isRemote(url) ? error : warning)(
        'plain-url',
        where,
        `${describe(url)} together with --${certificate}`,
        `use https:// in --${url.flag}`,
      ),
    );
}

function clientAuthFindings(member: ConfiguredMember, prefix: Prefix): DoctorFinding[] {
  const { settings, where, gaps } = member;
  const secure = listenUrls(member, prefix).find(isSecure);
  if (secure === undefined || gaps.length > 0 || usesAutoTls(member, prefix)) return [];
  const [auth, ca] = [`${prefix}client-cert-auth`, `${prefix}trusted-ca-file`];
  const hint = `set both --${auth} and --${ca}`;
  if (!requiresCertificate(member, prefix))
    return [
      (isRemote(secure) ? error : warning)(
        'client-auth-missing',
        where,
        `--${secure.flag}=${secure.text} without --${ca}`,
        hint,
      ),
    ];
  if (isOn(settings.get(auth)) && !settings.has(ca) && !settings.has(`${prefix}ca-file`))
    return [error('authority-missing', where, `--${auth} without --${ca}`, hint)];
  const isUnnamed = prefix === '' && (settings.get(auth) ?? 'false') === 'false';
  return isUnnamed ? [note('common-name-ignored', where, `--${ca} without --${auth}`, hint)] : [];
}

const ports: Rule = (member) =>
  prefixes.flatMap((prefix) => [...plainFindings(member, prefix), ...clientAuthFindings(member, prefix)]);

const metrics: Rule = (member) =>
  urlsOf(member, 'listen-metrics-urls')
    .filter((url) => isSecure(url) && requiresCertificate(member, ''))
    .map(({ text }) => warning('metrics-guarded', member.where, `--listen-metrics-urls=${text}`));

const discovery: Rule = ({ settings, where }) => {
  const domain = settings.get('discovery-srv');
  if (domain === undefined || !settings.has('peer-cert-file')) return [];
  const hint = `add ${domain} to the names of all server and peer certificates`;
  return [warning('srv-name', where, `--discovery-srv=${domain}`, hint)];
};

const allowedNames: Rule = ({ settings, where }) => [
  ...(settings.has('peer-cert-allowed-cn') &&
  settings.has('peer-cert-allowed-hostname') &&
  settings.has('peer-cert-file')
    ? [error('flags-exclude', where, '--peer-cert-allowed-cn and --peer-cert-allowed-hostname')]
    : []),
  ...(settings.has('client-cert-allowed-hostname')
    ? [warning('gateway-refused', where, '--client-cert-allowed-hostname')]
    : []),
];

const autoTls: Rule = (member) =>
  prefixes
    .filter((prefix) => usesAutoTls(member, prefix))
    .map((prefix) =>
      (listenUrls(member, prefix).some(isSecure) ? error : warning)('auto-tls', member.where, `--${prefix}auto-tls`),
    );

const suites: Rule = ({ settings, where }) => {
  const named = settings.get('cipher-suites')?.split(',') ?? [];
  if (named.length === 0 || !named.every((suite) => /^TLS_(AES|CHACHA20)_/.test(suite))) return [];
  return [error('suites-tls13', where, `--cipher-suites=${named.join(',')}`)];
};

const newCluster: Rule = ({ settings, where }) =>
  isOn(settings.get('force-new-cluster')) ? [warning('forces-new-cluster', where, '--force-new-cluster')] : [];

/** Keys of a configuration file are left out: later versions ignore them. */
const deprecatedFlags: Rule = ({ settings, where, release, isFromFile, launch }) =>
  [...(isFromFile || launch.program !== 'etcd' ? [] : settings)].flatMap(([name, value]) => {
    if (name === 'logger' && value === 'capnslog' && (release?.[1] ?? 4) < 5)
      return [warning('flag-deprecated', where, '--logger=capnslog', 'removed in etcd 3.5: use --logger=zap')];
    const flag = etcdFlags.get(name);
    if (flag === undefined || !Number.isFinite(flag.until) || !hasFlag(flag, release)) return [];
    const report = release === undefined || release[1] === flag.until ? warning : note;
    return [report('flag-deprecated', where, `--${name}`, removalHint(name, flag.until))];
  });

export const rules: readonly Rule[] = [
  deadAddresses,
  ports,
  metrics,
  discovery,
  allowedNames,
  autoTls,
  suites,
  newCluster,
  deprecatedFlags,
];
