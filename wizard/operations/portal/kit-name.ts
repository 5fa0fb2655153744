import { hash } from 'node:crypto';
import { clusterNameRule } from '../../plan/rules.ts';

/**
 * A short hash for the name of a kit's folder. It distinguishes clusters with the same name, such as the default name,
 * and keeps the kit apart from the user's other folders.
 */
export const kitFolderSuffix = (address: string): string => hash('sha256', address).slice(0, 4);

/**
 * Returns the name of a kit's folder on the user's machine, such as `prod-ann-3f2a`.
 * @param address - The portal's URL, or the kit's endpoints if it is not from a portal.
 */
export const kitFolderName = (cluster: string, user: string, address: string): string =>
  `${cluster}-${user}-${kitFolderSuffix(address)}`;

/** Reads the cluster's name from the comment at the top of a kit's NAME.env. Returns '' if that comment was removed. */
export const clusterOfSettings = (settings: string): string =>
  /^# \S+ on the cluster (\S+), /.exec(settings)?.[1] ?? '';

/** Returns the folder name for a kit in an archive, given the contents of its NAME.env as `settings`. */
export function packedKitFolderName(user: string, settings: string): string {
  const cluster = clusterOfSettings(settings);
  const [, endpoints = ''] = /^export ETCDCTL_ENDPOINTS=(.*)/m.exec(settings) ?? [];
  return clusterNameRule(cluster) === undefined ? kitFolderName(cluster, user, endpoints) : user;
}
