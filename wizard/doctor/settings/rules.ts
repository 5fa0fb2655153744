// Misconfigurations with which a member starts, but is unprotected, unreachable, or fails after an upgrade.

import { isLoopback, isUnspecified } from '../../plan/address.ts';
import { etcdFlags, isFlagInRelease } from '../../plan/etcd-flags.ts';
import type { FlagUrl } from '../../plan/flag-values.ts';
import {
  type DoctorFinding,
  doctorAdvisoryFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorWarningFinding,
} from '../finding.ts';
import { removedFlagHint } from './flag-values.ts';
import {
  type ConfiguredMember,
  initialCluster,
  isFlagEnabled,
  isSecure,
  listenUrls,
  requiresClientCertificate,
  type SettingsRule,
  type TlsFlagPrefix,
  tlsFlagPrefixes,
  urlsOf,
  usesAutoTls,
} from './member.ts';

const advertiseFlags = { '': 'advertise-client-urls', 'peer-': 'initial-advertise-peer-urls' } as const;

const isPlain = ({ scheme }: FlagUrl): boolean => scheme === 'http';
const isRemote = ({ host }: FlagUrl): boolean => !isLoopback(host);

/** The URLs at which a client needs no certificate. It can then read all keys, unless auth is enabled in the store. */
export const unauthenticatedUrls = (member: ConfiguredMember): FlagUrl[] =>
  listenUrls(member, '').filter(
    (url) => isPlain(url) || (isSecure(url) && member.gaps.length === 0 && !requiresClientCertificate(member, '')),
  );

const deadAddresses: SettingsRule = (member) => {
  const hasRemotePeers = initialCluster(member).some(
    ({ url }) => isRemote(url) && !isUnspecified(url.host) && url.host !== '',
  );
  const isCluster = new Set(initialCluster(member).map(({ name }) => name)).size > 1;
  const hint =
    'use an address that other hosts can reach and that its certificate contains; 0.0.0.0 is for --listen-… only';
  return Object.values(advertiseFlags).flatMap((flag) => {
    const urls = member.settings.has(flag) ? urlsOf(member, flag) : [];
    const dead = urls.filter(({ host }) => isUnspecified(host) || (isCluster && hasRemotePeers && isLoopback(host)));
    const report = isCluster && dead.length === urls.length ? doctorErrorFinding : doctorWarningFinding;
    return dead.map(({ text }) => report('dead-address', member.where, `--${flag}=${text}`, hint));
  });
};

function plainFindings(member: ConfiguredMember, prefix: TlsFlagPrefix): DoctorFinding[] {
  const { settings, where } = member;
  const listened = listenUrls(member, prefix);
  const describe = ({ flag, text }: FlagUrl): string =>
    `--${flag}=${text}${settings.has(flag) ? '' : ' (the default)'}`;
  const certificate = `${prefix}cert-file`;
  if (!settings.has(certificate)) {
    const open = listened.find((url) => isPlain(url) && isRemote(url));
    const code = prefix === 'peer-' && settings.has('cert-file') ? 'peers-bare' : 'without-tls';
    return open === undefined ? [] : [doctorErrorFinding(code, where, describe(open))];
  }
  const advertised = settings.has(advertiseFlags[prefix]) ? urlsOf(member, advertiseFlags[prefix]) : [];
  return [...listened, ...advertised]
    .filter(isPlain)
    .map((url) =>
      (isRemote(url) ? doctorErrorFinding : doctorWarningFinding)(
        'plain-url',
        where,
        `${describe(url)} together with --${certificate}`,
        `use https:// in --${url.flag}`,
      ),
    );
}

function clientAuthFindings(member: ConfiguredMember, prefix: TlsFlagPrefix): DoctorFinding[] {
  const { settings, where, gaps } = member;
  const secure = listenUrls(member, prefix).find(isSecure);
  if (secure === undefined || gaps.length > 0 || usesAutoTls(member, prefix)) return [];
  const auth = `${prefix}client-cert-auth`;
  const ca = `${prefix}trusted-ca-file`;
  const hint = `set both --${auth} and --${ca}`;
  if (!requiresClientCertificate(member, prefix))
    return [
      (isRemote(secure) ? doctorErrorFinding : doctorWarningFinding)(
        'client-auth-missing',
        where,
        `--${secure.flag}=${secure.text} without --${ca}`,
        hint,
      ),
    ];
  if (isFlagEnabled(settings.get(auth)) && !settings.has(ca) && !settings.has(`${prefix}ca-file`))
    return [doctorErrorFinding('authority-missing', where, `--${auth} without --${ca}`, hint)];
  const isUnnamed = prefix === '' && (settings.get(auth) ?? 'false') === 'false';
  return isUnnamed ? [doctorInfoFinding('common-name-ignored', where, `--${ca} without --${auth}`, hint)] : [];
}

const ports: SettingsRule = (member) =>
  tlsFlagPrefixes.flatMap((prefix) => [...plainFindings(member, prefix), ...clientAuthFindings(member, prefix)]);

const metrics: SettingsRule = (member) =>
  urlsOf(member, 'listen-metrics-urls')
    .filter((url) => isSecure(url) && requiresClientCertificate(member, ''))
    .map(({ text }) => doctorWarningFinding('metrics-guarded', member.where, `--listen-metrics-urls=${text}`));

const discovery: SettingsRule = ({ settings, where }) => {
  const domain = settings.get('discovery-srv');
  if (domain === undefined || !settings.has('peer-cert-file')) return [];
  const hint = `add ${domain} to the names of all server and peer certificates`;
  return [doctorWarningFinding('srv-name', where, `--discovery-srv=${domain}`, hint)];
};

const allowedNames: SettingsRule = ({ settings, where }) => [
  ...(settings.has('peer-cert-allowed-cn') &&
  settings.has('peer-cert-allowed-hostname') &&
  settings.has('peer-cert-file')
    ? [doctorErrorFinding('flags-exclude', where, '--peer-cert-allowed-cn and --peer-cert-allowed-hostname')]
    : []),
  ...(settings.has('client-cert-allowed-hostname')
    ? [doctorWarningFinding('gateway-refused', where, '--client-cert-allowed-hostname')]
    : []),
];

/** GHSA-3wh4-j44w-pg92. The patch version is not known here. */
const ignoredCrl: SettingsRule = ({ settings, where, launch }) => {
  if (launch.program !== 'etcd' || !settings.has('client-crl-file') || !settings.has('listen-client-http-urls'))
    return [];
  const what = 'with --listen-client-http-urls, etcd before 3.5.32 and 3.6.13 ignores --client-crl-file for gRPC';
  const hint = 'if it is older, upgrade it, or remove --listen-client-http-urls';
  return [doctorAdvisoryFinding('revocation-not-enforced', where, what, hint)];
};

const autoTls: SettingsRule = (member) =>
  tlsFlagPrefixes
    .filter((prefix) => usesAutoTls(member, prefix))
    .map((prefix) =>
      (listenUrls(member, prefix).some(isSecure) ? doctorErrorFinding : doctorWarningFinding)(
        'auto-tls',
        member.where,
        `--${prefix}auto-tls`,
      ),
    );

const suites: SettingsRule = ({ settings, where }) => {
  const named = settings.get('cipher-suites')?.split(',') ?? [];
  if (named.length === 0 || !named.every((suite) => /^TLS_(AES|CHACHA20)_/.test(suite))) return [];
  return [doctorErrorFinding('suites-tls13', where, `--cipher-suites=${named.join(',')}`)];
};

const newCluster: SettingsRule = ({ settings, where }) =>
  isFlagEnabled(settings.get('force-new-cluster'))
    ? [doctorWarningFinding('forces-new-cluster', where, '--force-new-cluster')]
    : [];

/** Keys of a configuration file are left out: later versions ignore them. */
const deprecatedFlags: SettingsRule = ({ settings, where, release, isFromFile, launch }) =>
  [...(isFromFile || launch.program !== 'etcd' ? [] : settings)].flatMap(([name, value]) => {
    if (name === 'logger' && value === 'capnslog' && (release?.[1] ?? 4) < 5)
      return [
        doctorWarningFinding('flag-deprecated', where, '--logger=capnslog', 'removed in etcd 3.5: use --logger=zap'),
      ];
    const flag = etcdFlags.get(name);
    if (flag === undefined || !Number.isFinite(flag.until) || !isFlagInRelease(flag, release)) return [];
    const report = release === undefined || release[1] === flag.until ? doctorWarningFinding : doctorInfoFinding;
    return [report('flag-deprecated', where, `--${name}`, removedFlagHint(name, flag.until))];
  });

export const settingsRules: readonly SettingsRule[] = [
  deadAddresses,
  ports,
  metrics,
  discovery,
  allowedNames,
  ignoredCrl,
  autoTls,
  suites,
  newCluster,
  deprecatedFlags,
];
