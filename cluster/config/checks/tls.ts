import type { SecureVersion } from 'node:tls';
import type { Address } from '../../address.ts';
import { type FlagName, initialCluster } from '../flags/flags.ts';
import { addFinding, type FlagFinding } from '../flags/texts.ts';
import type { ParsedFlags } from '../sources/values.ts';

/** The prefix of the certificate flags: `peer-` for members, and none for clients. */
type Side = '' | 'peer-';

/**
 * Checks the TLS flags. An https URL needs certificate files. Files without an https URL are reported too, because that
 * is probably a mistake.
 */
export function checkTls(read: ParsedFlags): void {
  const { values } = read;
  checkPair(read, '');
  checkPair(read, 'peer-');
  checkPair(read, 'peer-client-');
  checkSchemes(read, '', 'client', [...values['listen-client-urls'], ...values['listen-client-http-urls']]);
  checkMetrics(read);
  checkSchemes(read, 'peer-', 'peer', values['listen-peer-urls']);
  checkClientAuthority(read);
  checkPeerAuthority(read);
  checkNames(read, 'client-cert-allowed');
  checkNames(read, 'peer-cert-allowed');
  for (const flag of ['client-crl-file', 'client-cert-allowed-cn', 'client-cert-allowed-hostname'] as const) {
    checkAsked(read, flag, 'trusted-ca-file', ['listen-client-urls', 'listen-client-http-urls', 'listen-metrics-urls']);
  }
  for (const flag of ['peer-crl-file', 'peer-cert-allowed-cn', 'peer-cert-allowed-hostname'] as const) {
    checkAsked(read, flag, 'peer-trusted-ca-file', ['listen-peer-urls']);
  }
  const hasSuites = values['cipher-suites'].length > 0;
  read.findings.push(...checkTlsVersions(values['tls-min-version'], values['tls-max-version'], hasSuites));
}

function checkPair({ values, findings }: ParsedFlags, side: Side | 'peer-client-'): void {
  const [cert, key] = [`${side}cert-file`, `${side}key-file`] as const;
  if ((values[cert] === '') === (values[key] === '')) return;
  const missing = `--${values[cert] === '' ? cert : key}`;
  addFinding(findings, missing, `--${cert} and --${key} must both be present, ${missing} is missing`);
}

function checkSchemes(read: ParsedFlags, side: Side, kind: string, listened: readonly Address[]): void {
  const { values, findings, warnings } = read;
  const [cert, key, auth] = [`${side}cert-file`, `${side}key-file`, `${side}client-cert-auth`] as const;
  const hasFiles = values[cert] !== '' || values[key] !== '';
  for (const { secure, text } of listened) {
    if (secure && !hasFiles) {
      const message = `TLS key/cert (--${cert}, --${key}) must be provided for ${kind} url ${text} with HTTPS scheme`;
      addFinding(findings, `--${cert}`, message);
    }
    if (!secure && hasFiles) {
      warnings.push(`${text}: scheme is HTTP while key and cert files are present; ignoring key and cert files`);
    }
    if (!secure && values[auth]) {
      warnings.push(`${text}: scheme is HTTP while --${auth} is enabled; ignoring client cert auth for this URL`);
    }
  }
}

function checkMetrics({ values, findings }: ParsedFlags): void {
  const secure = values['listen-metrics-urls'].some((url) => url.secure);
  if (!secure || values['cert-file'] !== '' || values['key-file'] !== '') return;
  const message = 'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url';
  addFinding(findings, '--listen-metrics-urls', message);
}

// Without --trusted-ca-file, etcd trusts the system's CAs, so anyone with a public certificate could claim any user
// name.
function checkClientAuthority({ values, findings }: ParsedFlags): void {
  if (!values['client-cert-auth'] || values['trusted-ca-file'] !== '') return;
  const flag = '--trusted-ca-file';
  addFinding(findings, flag, `--client-cert-auth needs ${flag}`, 'specify the CA of your client certificates');
}

// The sender of a message is identified by its certificate, so peer URLs with TLS need --peer-trusted-ca-file.
function checkPeerAuthority({ values, findings }: ParsedFlags): void {
  const all = [...values['listen-peer-urls'], ...initialCluster(values).flatMap(({ urls }) => urls)];
  const secure = all.find((url) => url.secure);
  if (secure === undefined) return;
  const flag = '--peer-trusted-ca-file';
  if (values['peer-trusted-ca-file'] === '') {
    const hint = "specify the CA of the members' certificates";
    addFinding(findings, flag, `${flag} must be provided for peer url ${secure.text}`, hint);
  }
  const plain = all.find((url) => !url.secure);
  if (plain !== undefined) {
    const hint = 'either all members use TLS between each other, or none';
    addFinding(findings, '--initial-cluster', `peer urls mix http and https: ${plain.text}, ${secure.text}`, hint);
  }
}

function checkNames({ values, findings }: ParsedFlags, flag: 'client-cert-allowed' | 'peer-cert-allowed'): void {
  const cns = values[`${flag}-cn`];
  const hostnames = values[`${flag}-hostname`];
  if (cns.length === 0 || hostnames.length === 0) return;
  const given = `cns=${JSON.stringify(cns)}, hostnames=${JSON.stringify(hostnames)}`;
  const message = `AllowedCNs and AllowedHostnames are mutually exclusive (${given})`;
  addFinding(findings, `--${flag}-cn`, message, `keep --${flag}-cn or --${flag}-hostname`);
}

type Listening = 'listen-client-urls' | 'listen-client-http-urls' | 'listen-metrics-urls' | 'listen-peer-urls';

// Checks a flag that restricts client certificates. etcd silently ignores such a flag if it asks for no certificates.
function checkAsked(
  { values, given, findings, warnings }: ParsedFlags,
  flag: FlagName,
  ca: `${Side}trusted-ca-file`,
  listening: readonly Listening[],
): void {
  if (!given.has(flag)) return;
  if (!listening.some((name) => values[name].some(({ secure }) => secure))) {
    warnings.push(`--${flag}: scheme is HTTP, so there are no client certificates; ignoring it`);
  } else if (values[ca] === '') {
    addFinding(findings, `--${ca}`, `--${flag} needs --${ca}`, 'specify the CA of these certificates');
  }
}

export function checkTlsVersions(
  min: SecureVersion | undefined,
  max: SecureVersion | undefined,
  hasSuites: boolean,
): readonly FlagFinding[] {
  if (min !== 'TLSv1.3') return [];
  const findings: FlagFinding[] = [];
  if (max === 'TLSv1.2') {
    addFinding(findings, '--tls-min-version', 'min version (TLS1.3) is greater than max version (TLS1.2)');
  }
  if (hasSuites) {
    const message = 'cipher suites cannot be configured when only TLS1.3 is enabled';
    const hint = 'remove --cipher-suites; all three suites of TLS 1.3 are secure';
    addFinding(findings, '--cipher-suites', message, hint);
  }
  return findings;
}
