// Sends a request without a token to a member's HTTP gateway, and tells a missing gateway from a missing response.

import * as z from 'zod';
import { ClusterError, withTimeout } from '#cluster';
import { type Credentials, requestHealth } from '../../members/client/handshake.ts';
import { fetchPage } from '../../members/client/pages.ts';
import { clientUrl } from '../../plan/plan.ts';
import { parseJson } from '../../util/input.ts';
import { isAdmitted } from './admission.ts';
import { type ProbedMember, probeTimeoutMs } from './members.ts';

type Page = Awaited<ReturnType<typeof fetchPage>>;

const grpcUnavailable = z.object({ code: z.literal(14), message: z.string() });

/**
 * The gateway's own errors have many texts, depending on the version and on when the member closes the connection.
 * So they are recognized by lacking the prefix of the member's errors.
 */
export function isGatewayDisconnected(body: string): boolean {
  const error = parseJson(grpcUnavailable, body);
  return error !== undefined && !error.message.startsWith('etcdserver:');
}

/** Whether the request has failed before the member decided about it, as it does without a leader. */
const isUndecided = ({ status, body }: Page): boolean =>
  status === 408 || status === 429 || (status >= 500 && !isGatewayDisconnected(body));

/** Whether the member rejects the certificate, or serves only gRPC at this port. */
async function isOutOfReach(at: ProbedMember, credentials: Credentials): Promise<boolean> {
  if (!(await isAdmitted(at, credentials))) return true;
  const endpoint = { host: at.member.host, port: at.member.clientPort };
  return (await requestHealth({ endpoint, credentials, signal: at.call.signal })).isGrpcOnly === true;
}

/**
 * @returns Undefined if this certificate reaches no gateway at the member's port.
 * @throws {@link ClusterError} if the result says nothing about the certificate.
 */
export async function postToGateway(
  at: ProbedMember,
  credentials: Credentials,
  path: string,
  body: object,
): Promise<Page | undefined> {
  const { signal, timeoutMs = probeTimeoutMs } = at.call;
  const url = `${clientUrl(at.member)}/v3/${path}`;
  const request = (late: AbortSignal) => fetchPage(url, { ...at.tls, ...credentials }, late, JSON.stringify(body));
  let page: Page;
  try {
    page = await withTimeout(timeoutMs, signal, request);
  } catch (cause) {
    signal.throwIfAborted();
    const isLate = (cause as Error).name === 'AbortError';
    if (!isLate && (await isOutOfReach(at, credentials))) return undefined;
    throw new ClusterError('connection-failed', 'its gateway does not respond', { cause });
  }
  if (isUndecided(page)) throw new ClusterError('connection-failed', `its gateway fails with status ${page.status}`);
  return page;
}
