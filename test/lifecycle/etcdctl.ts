import { setTimeout as delay } from 'node:timers/promises';
import { connectionFlags, type EtcdctlResult, runEtcdctl } from '../support/etcdctl.ts';
import type { Site } from './site.ts';

/** Files and addresses with which a client connects. */
export interface Credentials {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  readonly endpoints: readonly string[];
  /** `NAME:PASSWORD`, which takes precedence over the certificate's name. */
  readonly login?: string;
}

export const credentialFlags = (credentials: Credentials): string[] =>
  connectionFlags({ ...credentials, cert: credentials.certificate });

/** Sends one request on a new connection. */
export function etcdctl(
  site: Pick<Site, 'onAdminMachine'>,
  credentials: Credentials,
  args: readonly string[],
  timeoutSeconds = 2,
): Promise<EtcdctlResult> {
  return runEtcdctl(
    { ...credentials, cert: credentials.certificate, on: site.onAdminMachine, timeoutSeconds },
    ...args,
  );
}

/** Enough for an election on a busy machine. */
const timeoutsSeconds = [2, 3, 5, 10, 10];

/**
 * Retries while the cluster is unavailable, and once after a rejection, which a member that exits can cause as well.
 */
export async function etcdctlWithRetries(
  site: Pick<Site, 'onAdminMachine'>,
  credentials: Credentials,
  args: readonly string[],
): Promise<EtcdctlResult> {
  let previous: EtcdctlResult | undefined;
  for (const timeout of timeoutsSeconds) {
    const response = await etcdctl(site, credentials, args, timeout);
    const { outcome } = response;
    if (outcome === 'allowed' || outcome === 'denied') return response;
    if (outcome === 'rejected' && previous?.outcome === 'rejected') return response;
    if (outcome === 'rejected') await delay(500);
    previous = response;
  }
  return previous as EtcdctlResult;
}

export function describeResponse({ outcome, stderr }: EtcdctlResult): string {
  const reason = /Err: (.*)/.exec(stderr)?.[1] ?? /^Error: (.*)/m.exec(stderr)?.[1];
  return reason === undefined || outcome === 'allowed' ? outcome : `${outcome} (${reason})`;
}
