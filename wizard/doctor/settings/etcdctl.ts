// Compares an etcdctl command with the member that it connects to.

import { inspectCertificate, pathExists } from '#pki';
import { isIpAddress, isLoopback, isUnspecified } from '../../plan/address.ts';
import { type FlagUrl, parseUrl } from '../../plan/flag-values.ts';
import type { DoctorCode, DoctorFinding } from '../finding.ts';
import { doctorErrorFinding, doctorSkippedFinding, toDoctorFindings } from '../finding.ts';
import { optionOf } from './clients.ts';
import type { ConfiguredMember } from './member.ts';
import { isSecure, listenUrls, requiresClientCertificate, urlsOf } from './member.ts';
import { irregularFiles, readablePath, readCertificateIfPresent, readListIfPresent } from './named-files.ts';
import type { ProcessLaunch } from './sources/launch.ts';
import { isResolved } from './values.ts';

const settingOf = (launch: ProcessLaunch, name: string): string | undefined =>
  optionOf(launch, name) ?? launch.environment.get(`ETCDCTL_${name.toUpperCase()}`);

const fileOf = ({ settings, launch }: ConfiguredMember, flag: string): string | undefined =>
  readablePath(settings.get(flag), launch);

const rejected = ({ where }: ProcessLaunch, what: string, hint: string): DoctorFinding[] => [
  doctorErrorFinding('client-rejected', where, `etcdctl ${what}`, hint),
];

const skipped = ({ where }: ProcessLaunch, why: string): DoctorFinding[] => [
  doctorSkippedFinding(where, 'whether etcdctl can connect', why),
];

/** What depends on the client's endpoint and CA. The member's own check reports the rest. */
const verificationCodes: readonly DoctorCode[] = [
  'names-missing',
  'wrong-authority',
  'chain-incomplete',
  'authority-unreadable',
  'authority-skipped',
];

async function serverFindings(launch: ProcessLaunch, host: string, member: ConfiguredMember, now: Date) {
  const certificate = fileOf(member, 'cert-file');
  const skips = launch.args.some((word) => /^--insecure-skip-tls-verify(=true)?$/.test(word));
  if (certificate === undefined || skips) return [];
  const given = settingOf(launch, 'cacert');
  if (given === undefined)
    return rejected(launch, "has no --cacert, so it trusts only the system's CAs", 'add --cacert').map(
      (finding): DoctorFinding => ({ ...finding, severity: 'warning' }),
    );
  const findings = await inspectCertificate({ certificate, ca: readablePath(given, launch), names: [host], now });
  return toDoctorFindings([{ title: 'as etcdctl verifies it', where: certificate, findings }]).filter(({ code }) =>
    verificationCodes.includes(code),
  );
}

async function identityFindings(launch: ProcessLaunch, member: ConfiguredMember, now: Date): Promise<DoctorFinding[]> {
  const missing = ['cert', 'key'].filter((name) => settingOf(launch, name) === undefined);
  if (missing.length === 1 || (missing.length === 2 && requiresClientCertificate(member, '')))
    return rejected(launch, `has no --${missing.join(' and --')}`, 'name a client certificate and its key');
  const [certificate, key] = ['cert', 'key'].map((name) => readablePath(settingOf(launch, name), launch));
  if (certificate === undefined) return [];
  const ca = fileOf(member, 'trusted-ca-file');
  // Of several allowed names, any one is enough.
  const required = member.settings.get('client-cert-allowed-hostname')?.split(',') ?? [];
  const names = required.length === 1 ? required.filter(isResolved) : [];
  const findings = await inspectCertificate({ certificate, key, ca, use: 'client', names, now });
  const found = toDoctorFindings([{ title: 'certificate of etcdctl', where: certificate, findings }]).filter(
    ({ code }) => code !== 'names-surplus' && (code !== 'no-names' || names.length > 0),
  );
  const leaf = await readCertificateIfPresent(certificate);
  const list = await readListIfPresent(fileOf(member, 'client-crl-file'));
  if (leaf !== undefined && list?.has(leaf.serial))
    found.push(
      doctorErrorFinding('revoked', certificate, 'it is in --client-crl-file', 'issue it again with a new key'),
    );
  return found;
}

/** A host name may resolve to any address. */
const mayReach = (endpoint: FlagUrl, { host, port }: FlagUrl): boolean =>
  port === endpoint.port &&
  (isUnspecified(host) ||
    host === endpoint.host ||
    ([host, endpoint.host].includes('localhost') && isLoopback(host) && isLoopback(endpoint.host)) ||
    !(isIpAddress(endpoint.host) || isLoopback(endpoint.host)));

async function connectionFindings(launch: ProcessLaunch, endpoint: FlagUrl, member: ConfiguredMember, now: Date) {
  const listeners = listenUrls(member, '');
  // Without a scheme, etcdctl uses TLS if it has any TLS option.
  const hasTlsOption = ['cacert', 'cert'].some((name) => settingOf(launch, name) !== undefined);
  const usesTls = endpoint.scheme === '' ? hasTlsOption : isSecure(endpoint);
  if (!listeners.some((url) => mayReach(endpoint, url) && isSecure(url) === usesTls)) {
    const urls = listeners.map(({ text }) => text).join(', ');
    return rejected(launch, `connects to ${endpoint.text}, but the member listens on ${urls}`, 'correct --endpoints');
  }
  const served = fileOf(member, 'cert-file');
  if (!usesTls) return [];
  if (served === undefined || !(await pathExists(served)))
    return skipped(launch, "the member's certificate is not readable here");
  const unreadable = ['cacert', 'cert', 'key']
    .map((name) => settingOf(launch, name))
    .find((path) => path !== undefined && readablePath(path, launch) === undefined);
  if (unreadable !== undefined) return skipped(launch, `${unreadable} is not readable here`);
  const own = ['cacert', 'cert', 'key'].map((name) => readablePath(settingOf(launch, name), launch));
  const paths = [...own, served, fileOf(member, 'trusted-ca-file')].filter((path) => path !== undefined);
  const irregular = await irregularFiles(paths);
  if (irregular.length > 0) return irregular;
  return [
    ...(await serverFindings(launch, endpoint.host, member, now)),
    ...(await identityFindings(launch, member, now)),
  ];
}

/** Containers may publish other addresses and ports. */
const hasKnownListeners = (member: ConfiguredMember): boolean =>
  !member.launch.image && member.gaps.length === 0 && listenUrls(member, '').every(({ text }) => isResolved(text));

function membersAt(endpoint: FlagUrl, members: readonly ConfiguredMember[]): readonly ConfiguredMember[] {
  return members.filter((member) => {
    const hosts = urlsOf(member, 'advertise-client-urls', 'listen-client-urls').map(({ host }) => host);
    const isAnywhere = hosts.some(isUnspecified) && hosts.every((host) => isUnspecified(host) || isLoopback(host));
    return isLoopback(endpoint.host) || hosts.includes(endpoint.host) || (isAnywhere && members.length === 1);
  });
}

export async function etcdctlFindings(
  launch: ProcessLaunch,
  members: readonly ConfiguredMember[],
  now: Date,
): Promise<DoctorFinding[]> {
  const endpoints = settingOf(launch, 'endpoints') ?? '127.0.0.1:2379';
  const isV2 = launch.environment.get('ETCDCTL_API') === '2';
  const isOffline = launch.args.some((word) => ['version', 'restore'].includes(word));
  const isKnown = launch.gaps.length === 0 && !launch.image && [endpoints, ...launch.args].every(isResolved);
  if (isOffline) return [];
  if (isV2) return skipped(launch, 'it uses the v2 API');
  if (!isKnown) return skipped(launch, 'its arguments are only known when it runs');
  const findings: DoctorFinding[] = [];
  for (const endpoint of endpoints.split(',').map((url) => parseUrl('endpoints', url))) {
    const [member, ...others] = membersAt(endpoint, members);
    if (member === undefined || others.length > 0)
      findings.push(...skipped(launch, `${endpoint.text} is not the address of exactly one member`));
    else if (!hasKnownListeners(member))
      findings.push(...skipped(launch, "the member's addresses are only known when it runs"));
    else findings.push(...(await connectionFindings(launch, endpoint, member, now)));
  }
  return findings;
}
