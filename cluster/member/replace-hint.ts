import type { MemberConfig } from '../config/index.ts';
import { ClusterError, type ClusterErrorCode } from '../errors.ts';

const damages: ReadonlySet<ClusterErrorCode> = new Set<ClusterErrorCode>(['store-damaged', 'log-damaged', 'corrupt']);

/**
 * Adds a hint to errors about damaged data, if the cluster has other members. The hint names the command that replaces
 * this member, which then gets its data from the others. Errors of the disk itself (`errno`) get no hint, because a
 * replacement would fail as well. Programs read the detail `needsReplacement` instead of the hint.
 */
export function withReplaceHint<Failure>(
  error: Failure,
  { name, initialCluster }: Pick<MemberConfig, 'name' | 'initialCluster'>,
): Failure | ClusterError {
  if (!(error instanceof ClusterError) || !damages.has(error.code) || 'errno' in error.details) return error;
  if (initialCluster.length === 1) return error;
  const hint = `replace this member, so that it gets its data from the others: quorate member replace ${name}`;
  return new ClusterError(error.code, error.message, {
    ...error.details,
    hint,
    needsReplacement: true,
    cause: error.cause,
  });
}
