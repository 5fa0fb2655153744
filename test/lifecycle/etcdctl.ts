import { execute, type Output } from './processes.js';
import type { Site } from './site.js';

/** Files and addresses with which a client connects. */
export interface Credentials {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  readonly endpoints: readonly string[];
}

/** `denied`: by RBAC. `rejected`: in the TLS handshake, by either side. `unavailable`: no response in time. */
export type Outcome = 'allowed' | 'denied' | 'rejected' | 'unavailable';

export interface Response extends Output {
  readonly outcome: Outcome;
}

const deniedPattern = /etcdserver: (permission denied|user name not found|user name is empty)/;
/** With TLS 1.3 a client learns that its certificate was rejected only when the server closes the connection. */
const rejectedPattern = /x509:|tls:|connection closed|broken pipe|connection reset/;

function outcomeOf({ code, stderr }: Output): Outcome {
  if (code === 0) return 'allowed';
  if (deniedPattern.test(stderr)) return 'denied';
  return rejectedPattern.test(stderr) ? 'rejected' : 'unavailable';
}

/** Sends one request on a new connection. */
export async function etcdctl(
  site: Site,
  { ca, certificate, key, endpoints }: Credentials,
  args: readonly string[],
  timeoutSeconds = 2,
): Promise<Response> {
  const flags = [
    `--endpoints=${endpoints.join(',')}`,
    `--cacert=${ca}`,
    `--cert=${certificate}`,
    `--key=${key}`,
    `--dial-timeout=${timeoutSeconds}s`,
    `--command-timeout=${timeoutSeconds}s`,
  ];
  const output = await execute(site.onAdminMachine('etcdctl', ...flags, ...args), { ETCDCTL_API: '3' });
  return { ...output, outcome: outcomeOf(output) };
}

/** Enough for an election on a busy machine. */
const timeoutsSeconds = [2, 3, 5, 10, 10];

/** Retries while the cluster is unavailable, and once after a rejection, which a member that exits can cause as well. */
export async function etcdctlWithRetries(
  site: Site,
  credentials: Credentials,
  args: readonly string[],
): Promise<Response> {
  let previous: Response | undefined;
  for (const timeout of timeoutsSeconds) {
    const response = await etcdctl(site, credentials, args, timeout);
    const { outcome } = response;
    if (outcome === 'allowed' || outcome === 'denied') return response;
    if (outcome === 'rejected' && previous?.outcome === 'rejected') return response;
    previous = response;
  }
  return previous as Response;
}

export const describeResponse = ({ outcome, stderr }: Response): string =>
  `${outcome}${stderr === '' ? '' : ` (${stderr.trim().replaceAll('\n', ' ').slice(-300)})`}`;
