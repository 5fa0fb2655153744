// The release that the plan chooses for the members.

import type { Session } from '../../dir/session.ts';
import { type Plan, plannedEtcdPath, plannedEtcdVersion } from '../../plan/plan.ts';
import { usageError } from '../../util/errors/usage.ts';
import { engineFor } from '../engine/engines.ts';
import { etcdImage } from '../engine/etcd-versions.ts';
import type { Release, ReleaseRequest } from '../packaging/release.ts';

/**
 * Returns the container image that the members' pods run.
 * @param repository - The repository name to use if Quorate builds the image.
 */
export function podImage(plan: Plan, repository: string): string {
  const { image, engine, etcdVersion } = plan.cluster;
  if (engine === 'etcd' && etcdVersion !== undefined) return etcdImage(etcdVersion);
  return image ?? engineFor(plan).defaultImage(repository);
}

/**
 * Returns the release to install on hosts. Fails if `--etcd` contradicts `cluster.etcdVersion`, because the next
 * rollout would return to the plan's version. Hosts get no etcd if the plan has `cluster.etcdPath`.
 */
export async function hostRelease(plan: Plan, request: ReleaseRequest): Promise<Release | undefined> {
  const path = plannedEtcdPath(plan);
  if (path !== undefined) {
    if (request.etcd === undefined) return engineFor(plan).release({ ...request, peerVersions: undefined });
    throw usageError(`the members run the etcd at ${path}`, 'omit --etcd, or remove cluster.etcdPath from the plan');
  }
  const planned = plannedEtcdVersion(plan);
  const release = await engineFor(plan).release({ ...request, etcd: request.etcd ?? planned });
  if (planned === undefined || release === undefined || release.version === planned) return release;
  throw usageError(
    `that is etcd ${release.version}, but cluster.etcdVersion is ${planned}`,
    `set it to ${release.version} in the plan, or omit --etcd`,
  );
}

/** Returns the part of a `ReleaseRequest` that comes from the session. */
export const releaseCallbacks = ({
  signal,
  downloads,
  report,
}: Pick<Session, 'signal' | 'downloads' | 'report'>): Pick<
  ReleaseRequest,
  'signal' | 'downloads' | 'say' | 'warn' | 'progress'
> => ({
  signal,
  downloads,
  say: (text) => report.sayOnce(text),
  warn: (text) => report.warnOnce(text),
  progress: report.progress,
});

/** Returns the first argument of the host scripts: the engine's command, or the path of the hosts' own etcd. */
export const hostCommand = (plan: Plan): string => plannedEtcdPath(plan) ?? engineFor(plan).command[0];
