import { ClusterError, grpcCodes, toGrpcStatus } from '../../errors.ts';
import type { RateLimitedLog } from '../../logger.ts';
import type { Status } from '../grpc-headers.ts';

/** The error texts of limits that etcd reports with a status other than ResourceExhausted. */
const limitTexts: ReadonlySet<string> = new Set(
  (['too-many-requests', 'request-too-large', 'too-many-ops'] as const).map(
    (code) => toGrpcStatus(new ClusterError(code, '')).text,
  ),
);

/** Logs the status if it means that the call was refused at a limit. */
export function logRefusal(
  log: RateLimitedLog,
  { code, text }: Status,
  { path, remote }: { readonly path: string; readonly remote: string },
): void {
  if (code !== grpcCodes.RESOURCE_EXHAUSTED && !limitTexts.has(text)) return;
  // The numbers in a text differ from call to call, and must not defeat the rate limit.
  const key = text.replaceAll(/\d/g, '');
  log.warn('refused a call at a limit', { 'remote-addr': remote, path, reason: text }, key);
}
