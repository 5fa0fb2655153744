import type { SecureVersion } from 'node:tls';
import {
  type Certificate,
  type CertificateExpectations,
  type Finding,
  type FindingCode,
  type LedgerLookup,
  type ParsedCrl,
  parseServedChain,
  servedChainFindings,
} from '#pki';
import {
  type Credentials,
  type Endpoint,
  type HandshakeResult,
  type HealthResponse,
  isValidFor,
  requestHealth,
  tlsHandshake,
} from '../../members/client/handshake.ts';
import { currentTransport } from '../../members/client/transport.ts';
import { urlHost } from '../../plan/address.ts';
import { command } from '../../util/errors/hints.ts';
import type { SkippedCheck } from '../../util/errors/skipped.ts';

// Checks the TLS server at an endpoint: its certificates, TLS versions and client authentication.

export interface TlsProbeTarget extends CertificateExpectations {
  readonly endpoint: Endpoint;
  readonly title: string;
  /** The client certificate; without it, fewer checks are possible. */
  readonly credentials: Credentials | undefined;
  /** The certificate file of the plan that the server should use. */
  readonly filed?: { readonly path: string; readonly fingerprint: string } | undefined;
}

interface LiveOptions {
  readonly trusted: readonly Certificate[];
  readonly caPath: string;
  readonly list: ParsedCrl | undefined;
  readonly register: LedgerLookup | undefined;
  readonly now: () => Date;
  readonly signal: AbortSignal;
}

const versions: readonly SecureVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'];
const oldVersions: readonly string[] = ['TLSv1', 'TLSv1.1'];

/** HOST:PORT */
export const endpointText = ({ host, port }: Endpoint): string => `${urlHost(host)}:${port}`;

const finding = (
  severity: Finding['severity'],
  path: string,
  code: FindingCode,
  message: string,
  hint: string,
): Finding => ({ severity, path, code, message, hint });

export interface EndpointInspection {
  readonly findings: readonly Finding[];
  readonly skipped: readonly SkippedCheck[];
  /** The certificate that the server presented. */
  readonly leaf?: Certificate;
}

/** Runs all checks, with several connections of at most five seconds each. */
export async function inspectEndpoint(target: TlsProbeTarget, options: LiveOptions): Promise<EndpointInspection> {
  const { endpoint, credentials } = target;
  const { signal } = options;
  const path = endpointText(endpoint);
  const first = await tlsHandshake({ endpoint, credentials, signal });
  if (first.chain.length === 0) {
    const isDirect = (await currentTransport().socketFor(endpoint.host, endpoint.port)) === undefined;
    return { findings: [failedHandshake(path, first.error, isDirect)], skipped: [] };
  }
  const served = parseServedChain(
    first.chain.map(({ raw }) => raw),
    path,
  );
  const spoken = await spokenVersions(target, signal);
  const anonymous = await requestHealth({ endpoint, signal });
  const signedIn = credentials === undefined ? undefined : await requestHealth({ endpoint, credentials, signal });
  const findings = [
    ...presented(first, served, target, options),
    ...(spoken === undefined ? [] : versionFindings(path, spoken)),
    ...authenticationFindings(path, anonymous, signedIn),
    ...clockFindings(path, signedIn ?? anonymous),
  ];
  const skipped = skippedRequests(path, anonymous, signedIn);
  if (spoken === undefined) skipped.push({ where: path, check: 'TLS versions', why: 'no response' });
  const [leaf] = served;
  if (findings.length > 0 || spoken === undefined || isTimeout(anonymous)) return { findings, skipped, leaf };
  const message = `${spoken.join(', ')}; client certificates are required`;
  return { findings: [{ code: 'valid', severity: 'info', message, path }], skipped, leaf };
}

/** A server that does not respond has neither accepted nor rejected the request. */
const isTimeout = ({ error }: Pick<HealthResponse, 'error'>): boolean =>
  error?.code === 'ETIMEDOUT' || error?.code === 'ABORT_ERR';

function skippedRequests(
  where: string,
  anonymous: HealthResponse,
  signedIn: HealthResponse | undefined,
): SkippedCheck[] {
  const response = signedIn ?? anonymous;
  if (isTimeout(anonymous) || isTimeout(response))
    return [{ where, check: 'client authentication and clock', why: 'no response' }];
  if (signedIn === undefined && anonymous.error !== undefined)
    return [
      { where, check: 'clock, and whether it accepts valid clients', why: 'no client certificate for this port' },
    ];
  if (response.clock !== undefined) return [];
  if (response.isGrpcOnly)
    return [{ where, check: 'clock', why: 'it serves only gRPC; HTTP is on the port of --listen-client-http-urls' }];
  return [
    { where, check: 'clock', why: response.error === undefined ? 'it sends no date' : 'the request was rejected' },
  ];
}

/** @param isDirect - False for a tunnel, which also closes the connection if the server is down. */
function failedHandshake(path: string, error: HandshakeResult['error'], isDirect: boolean): Finding {
  if (/wrong version number|packet length too long|http request/i.test(error?.message ?? '')) {
    const hint = 'start it with certificates and https:// URLs';
    return finding('error', path, 'no-tls', 'the server does not use TLS', hint);
  }
  if (/SSL alert number/.test(error?.message ?? ''))
    return finding('error', path, 'refused', `rejects the handshake: ${reasonOf(error)}`, "the server's log says why");
  if (isDirect && error?.code === 'ECONNRESET')
    return finding('error', path, 'refused', reasonOf(error), "check that it uses TLS; the server's log may say more");
  return finding('error', path, 'unreachable', reasonOf(error), `check that it is running: ${command('status')}`);
}

const reasonOf = (error: HandshakeResult['error']): string => {
  const { code = '', message = '' } = error ?? {};
  const known: Readonly<Record<string, string>> = {
    ECONNREFUSED: 'connection refused',
    ENOTFOUND: 'host name not found',
    EHOSTUNREACH: 'no route to host',
    ENETUNREACH: 'network unreachable',
    ECONNRESET: 'the server closed the connection during the TLS handshake',
  };
  // OpenSSL writes error:NUMBER:LIBRARY:FUNCTION:REASON:SOURCE-FILE.
  const ofOpenSsl = /error:[\dA-F]{8}:[^:]*:[^:]*:([^:\n]+)/.exec(message)?.[1];
  return known[code] ?? ofOpenSsl ?? (code === 'ETIMEDOUT' ? message || 'no response' : `${code} ${message}`.trim());
};

function presented(
  { chain }: HandshakeResult,
  [leaf, ...rest]: readonly [Certificate, ...Certificate[]],
  target: TlsProbeTarget,
  options: LiveOptions,
): Finding[] {
  const { endpoint, filed } = target;
  const path = endpointText(endpoint);
  // Servers with OpenSSL, such as Node.js, add the root certificate that they trust.
  const roots = options.trusted.map(({ fingerprint }) => fingerprint);
  const served = [leaf, ...rest.filter(({ fingerprint }) => !roots.includes(fingerprint))] as const;
  const chained = { served, path, trusted: options.trusted, caPath: options.caPath, now: options.now() };
  const findings = servedChainFindings(chained, { ...target, list: options.list, register: options.register });
  const [opened] = chain;
  const hasNames = leaf.names.length + leaf.otherNames.length > 0;
  if (!hasNames && !findings.some(({ code }) => code === 'no-names')) {
    const hint = `issue the certificate again with ${endpoint.host}`;
    findings.push(finding('error', path, 'no-names', 'it has no subject alternative names', hint));
  }
  if (hasNames && opened !== undefined && !isValidFor(opened, endpoint.host)) {
    const message = `its certificate does not contain ${endpoint.host}, the address used to connect`;
    findings.push(finding('error', path, 'names-missing', message, 'issue the certificate again with that name'));
  }
  if (filed !== undefined && filed.fingerprint !== leaf.fingerprint) {
    const message = `it presents a certificate (serial ${leaf.serial}) that differs from ${filed.path}`;
    const hint = 'copy the file to its host; members reload it automatically';
    findings.push(finding('warning', path, 'served-differs', message, hint));
  }
  return findings;
}

/** The TLS versions that the server accepts; undefined if it stops responding. */
async function spokenVersions(
  { endpoint, credentials }: TlsProbeTarget,
  signal: AbortSignal,
): Promise<string[] | undefined> {
  const spoken: string[] = [];
  for (const version of versions) {
    const { chain, error } = await tlsHandshake({ endpoint, credentials, version, signal });
    if (isTimeout({ error })) return undefined;
    if (chain.length > 0) spoken.push(version);
  }
  return spoken;
}

function versionFindings(path: string, spoken: readonly string[]): Finding[] {
  const old = spoken.filter((version) => oldVersions.includes(version));
  const findings: Finding[] = [];
  if (old.length > 0) {
    const message = `accepts ${old.join(' and ')}`;
    findings.push(finding('error', path, 'old-protocol', message, 'set --tls-min-version=TLS1.2'));
  }
  if (!spoken.includes('TLSv1.3')) {
    const hint = 'enable TLS 1.3 (--tls-max-version, --cipher-suites), or update the server';
    findings.push(finding('warning', path, 'old-protocol', 'does not support TLS 1.3', hint));
  }
  return findings;
}

function authenticationFindings(
  path: string,
  anonymous: HealthResponse,
  signedIn: HealthResponse | undefined,
): Finding[] {
  const findings: Finding[] = [];
  if (anonymous.error === undefined) {
    const hint = 'start it with --client-cert-auth and --trusted-ca-file (peers: --peer-client-cert-auth)';
    findings.push(finding('error', path, 'nameless-let-in', 'accepts clients without a certificate', hint));
  }
  if (signedIn?.error !== undefined && !isTimeout(signedIn)) {
    const message = `rejects the client certificate: ${reasonOf(signedIn.error)}`;
    findings.push(
      finding(
        'error',
        path,
        'refused',
        message,
        `check that certificate with ${command('cert verify FILE')}; the reason is in the server's log`,
      ),
    );
  }
  return findings;
}

const clockWarnMs = 60_000;
/** New certificates are valid from five minutes before the time of issue. */
const clockErrorMs = 300_000;

function clockFindings(path: string, { clock }: HealthResponse): Finding[] {
  if (clock === undefined) return [];
  const difference = clock.theirs - clock.ours;
  if (Math.abs(difference) < clockWarnMs) return [];
  const severity = Math.abs(difference) < clockErrorMs ? 'warning' : 'error';
  const seconds = Math.round(Math.abs(difference) / 1000);
  const message = `its clock is ${seconds} s ${difference < 0 ? 'behind' : 'ahead of'} this machine`;
  return [
    finding(severity, path, 'clock-differs', message, 'synchronize both clocks by NTP: timedatectl set-ntp true'),
  ];
}
