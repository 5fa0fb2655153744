import { ClusterError, type ClusterErrorCode } from '../errors.ts';
import { etcdserverpb } from '../wire/generated/messages.js';
import { maintenanceMethods } from '../wire/services.ts';
import type { CallOptions } from './channel.ts';
import type { FailoverCaller } from './cluster-calls.ts';

/** The errors with which a cluster answers unless it knows that every member runs etcd 3.5. */
const notAll35Codes: ReadonlySet<ClusterErrorCode> = new Set([
  'invalid-downgrade-target',
  'cluster-version-unavailable',
  'downgrade-in-process',
  'unimplemented',
]);

/**
 * Whether a member of the cluster may run etcd 3.4, including one that is down.
 *
 * A member's status has only its own version, and an upgrade mixes 3.4 and 3.5 members. So a 3.5 member is asked
 * whether 3.4 would be a valid downgrade. That changes nothing, and succeeds only once the cluster has recorded that
 * all its members run 3.5.
 */
export async function mayHaveEtcd34(calls: FailoverCaller, options?: CallOptions): Promise<boolean> {
  const { version } = await calls.anywhere(maintenanceMethods.status, {}, 'repeatable', options);
  if (!version.startsWith('3.5.')) return version.startsWith('3.4.');
  const request = { action: etcdserverpb.DowngradeRequest.DowngradeAction.VALIDATE, version: '3.4' };
  try {
    await calls.anywhere(maintenanceMethods.downgrade, request, 'repeatable', options);
    return false;
  } catch (error) {
    if (error instanceof ClusterError && notAll35Codes.has(error.code)) return true;
    throw error;
  }
}
