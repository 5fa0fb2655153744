// Sends one request through a member's JSON gateway, which fails in ways that etcdctl does not show.

import { withTimeout } from '#cluster';
import { isGatewayDisconnected } from '../access/probes/gateway-request.ts';
import { verifyGatewayNeedsPassword } from '../access/probes/gateway-user.ts';
import { summarizeVerifications } from '../access/probes/verification.ts';
import { fetchPage, type TlsCredentials } from '../members/client/pages.ts';
import type { Workspace } from '../members/workspace.ts';
import { renderHint } from '../util/errors/hints.ts';
import {
  type DoctorFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  doctorWarningFinding,
} from './finding.ts';

const timeoutMs = 3_000;

/**
 * These are notes, since most clusters have no client of the gateway.
 * @param commonName - that of the client certificate, unless it is an administrator's
 */
export async function gatewayFindings(
  endpoint: string,
  tls: TlsCredentials,
  commonName: string | undefined,
  signal: AbortSignal,
): Promise<DoctorFinding[]> {
  const url = `${endpoint.replace(/\/$/, '')}/v3/maintenance/status`;
  const page = await withTimeout(timeoutMs, signal, (late) => fetchPage(url, tls, late, '{}')).catch(() => undefined);
  signal.throwIfAborted();
  if (page === undefined) return [doctorSkippedFinding(endpoint, 'its JSON gateway', 'the request failed')];
  if (page.status === 200) return [];
  if (commonName !== undefined && page.body.startsWith('CommonName of client')) {
    const what = `its JSON gateway rejects the client certificate, because it has a common name: ${commonName}`;
    const hint = 'give such clients a certificate without a common name, and a user with a password';
    return [doctorInfoFinding('gateway-unusable', endpoint, what, hint)];
  }
  if (!isGatewayDisconnected(page.body)) return [];
  const what = "its JSON gateway can't connect to its own member";
  const hint =
    'it signs in with the server certificate, which needs the usage clientAuth, and a CA in --trusted-ca-file';
  return [doctorInfoFinding('gateway-unusable', endpoint, what, hint)];
}

export async function exposedGatewayFindings(workspace: Workspace): Promise<DoctorFinding[]> {
  return summarizeVerifications(await verifyGatewayNeedsPassword(workspace)).map((summary) =>
    summary.outcome === 'refuted'
      ? doctorErrorFinding('gateway-exposed', 'the cluster', summary.text, renderHint(summary.hint))
      : doctorWarningFinding('gateway-exposed', 'the cluster', summary.text),
  );
}
