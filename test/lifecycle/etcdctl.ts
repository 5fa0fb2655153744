import { setTimeout as delay } from 'node:timers/promises';
import { runUnlessRejected, wasRejected } from '../support/etcdctl.js';
import type { Output } from './processes.js';
import type { Site } from './site.js';

/** Files and addresses with which a client connects. */
export interface Credentials {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  readonly endpoints: readonly string[];
  /** `NAME:PASSWORD`, which takes precedence over the certificate's name. */
  readonly login?: string;
}

/** `denied`: by RBAC. `rejected`: in the TLS handshake, by either side. `unavailable`: no response in time. */
export type Outcome = 'allowed' | 'denied' | 'rejected' | 'unavailable';

export interface Response extends Output {
  readonly outcome: Outcome;
}

const deniedPattern =
  /etcdserver: (permission denied|user name not found|user name is empty|authentication failed)|authentication failed, password was given/;

function outcomeOf({ code, stderr }: Output): Outcome {
  if (code === 0) return 'allowed';
  if (deniedPattern.test(stderr)) return 'denied';
  return wasRejected(stderr) ? 'rejected' : 'unavailable';
}

export const credentialFlags = ({ ca, certificate, key, endpoints }: Credentials): string[] => [
  `--endpoints=${endpoints.join(',')}`,
  `--cacert=${ca}`,
  `--cert=${certificate}`,
  `--key=${key}`,
];

/** Sends one request on a new connection. */
export async function etcdctl(
  site: Pick<Site, 'onAdminMachine'>,
  credentials: Credentials,
  args: readonly string[],
  timeoutSeconds = 2,
): Promise<Response> {
  const flags = [
    '--debug',
    ...credentialFlags(credentials),
    `--dial-timeout=${timeoutSeconds}s`,
    `--command-timeout=${timeoutSeconds}s`,
  ];
  const output = await runUnlessRejected(...site.onAdminMachine('etcdctl', ...flags, ...args), {
    ETCDCTL_API: '3',
    ETCDCTL_USER: credentials.login,
  });
  return { ...output, outcome: outcomeOf(output) };
}

/** Enough for an election on a busy machine. */
const timeoutsSeconds = [2, 3, 5, 10, 10];

/** Retries while the cluster is unavailable, and once after a rejection, which a member that exits can cause as well. */
export async function etcdctlWithRetries(
  site: Pick<Site, 'onAdminMachine'>,
  credentials: Credentials,
  args: readonly string[],
): Promise<Response> {
  let previous: Response | undefined;
  for (const timeout of timeoutsSeconds) {
    const response = await etcdctl(site, credentials, args, timeout);
    const { outcome } = response;
    if (outcome === 'allowed' || outcome === 'denied') return response;
    if (outcome === 'rejected' && previous?.outcome === 'rejected') return response;
    if (outcome === 'rejected') await delay(500);
    previous = response;
  }
  return previous as Response;
}

export function describeResponse({ outcome, stderr }: Response): string {
  const reason = /Err: (.*)/.exec(stderr)?.[1] ?? /^Error: (.*)/m.exec(stderr)?.[1];
  return reason === undefined || outcome === 'allowed' ? outcome : `${outcome} (${reason})`;
}
