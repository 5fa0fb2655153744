import { ClusterError } from '../errors.ts';

/**
 * The version of etcd whose API is implemented. Clients check it: Kubernetes requests watch progress only from version
 * 3.5.13 on.
 */
export const etcdVersion = '3.6.0';

const { major, minor } = partsOf(etcdVersion) ?? { major: 0, minor: 0 };

/** The cluster version reported to clients, without the patch number. */
export const clusterVersion = `${major}.${minor}`;

export const etcdVersions = {
  etcdserver: etcdVersion,
  etcdcluster: `${clusterVersion}.0`,
  storage: `${clusterVersion}.0`,
};

/** The only allowed downgrade target: the previous minor version. */
const before = `${major}.${minor - 1}.0`;

function partsOf(text: string): { readonly major: number; readonly minor: number } | undefined {
  const [, majorText, minorText] = /^v?(\d{1,9})\.(\d{1,9})(?:\.\d{1,9}(?:[-+][\w.+-]+)?)?$/.exec(text) ?? [];
  return majorText === undefined ? undefined : { major: Number(majorText), minor: Number(minorText) };
}

/**
 * Parses the target version of a downgrade: "3.5" and "3.5.7" both mean 3.5.0.
 * @throws {@link ClusterError} `wrong-downgrade-version`; `invalid-downgrade-target` if it is not the previous minor
 *   version
 */
export function parseDowngradeTarget(text: string): string {
  const parts = partsOf(text);
  if (parts === undefined) throw new ClusterError('wrong-downgrade-version', `"${text}" is not a version`);
  const target = `${parts.major}.${parts.minor}.0`;
  if (target === before) return target;
  throw new ClusterError(
    'invalid-downgrade-target',
    `version ${clusterVersion} can only be downgraded to ${before}, not ${target}`,
  );
}
