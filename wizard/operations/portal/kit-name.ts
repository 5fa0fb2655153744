import { hash } from 'node:crypto';
import { clusterNameRule } from '../../plan/rules.js';

/** Distinguishes clusters with the same name, such as the default one, and a kit from the user's other folders. */
export const kitFolderSuffix = (address: string): string => hash('sha256', address).slice(0, 4);

/**
 * The name of a kit's folder on the user's machine: `prod-ann-3f2a`.
 * @param address the URL of the portal, or the endpoints in a kit that is not from a portal
 */
export const kitFolderName = (cluster: string, user: string, address: string): string =>
  `${cluster}-${user}-${kitFolderSuffix(address)}`;

/** The cluster that a NAME.env names; empty if its comment was removed. */
export const clusterOfSettings = (settings: string): string =>
  /^# \S+ on the cluster (\S+), /.exec(settings)?.[1] ?? '';

/** The name of the folder for a packed kit. */
export function packedKitFolderName(user: string, settings: string): string {
  const cluster = clusterOfSettings(settings);
  const [, endpoints = ''] = /^export ETCDCTL_ENDPOINTS=(.*)/m.exec(settings) ?? [];
  return clusterNameRule(cluster) === undefined ? kitFolderName(cluster, user, endpoints) : user;
}
