// Recognises the tools whose members `quorate deploy` can't take over, by the names that they give their CAs.

import { dirname, join, resolve } from 'node:path';
import { type Certificate, pathExists, readCertificates } from '#pki';
import { kubeadmSchema } from '../../plan/kubernetes-schema.ts';
import type { RunningCluster } from './adopted-plan.ts';

/**
 * Recognises a CA from kubeadm, which repeats the CA's name as a subject alternative name. Older versions of kubeadm
 * set the serial number to 0 instead.
 */
const isCreatedByKubeadm = ({ commonName, names, serial }: Certificate): boolean =>
  commonName === 'etcd-ca' && (names.some(({ value }) => value === commonName) || /^0+$/.test(serial));

/**
 * Detects whether kubeadm, k3s or RKE2 runs the members.
 * @param caFile - The path of the CA certificate that was given to `adopt`.
 * @returns The plan's settings for that tool, or undefined if none is detected, as for members set up by hand.
 */
export async function detectExternalManager(
  { members }: Pick<RunningCluster, 'members'>,
  caFile = '',
): Promise<RunningCluster['external']> {
  const issuers = members.map(({ served }) => served?.issuer ?? '');
  // k3s and RKE2 name their CA this way.
  if (issuers.some((name) => name.startsWith('etcd-server-ca@'))) return {};
  const allCertify = (address: string): boolean =>
    members.every(({ served }) => served?.names.some(({ value }) => value === address));
  // The CA's name is not enough, because kubespray and many tutorials also call it `etcd-ca`.
  const hasKubeadmNames = allCertify('localhost') && members.every(({ name, served }) => served?.commonName === name);
  if (!issuers.every((name) => name === 'etcd-ca') || !hasKubeadmNames) return undefined;
  const pki = dirname(dirname(resolve(caFile)));
  const isOnHost =
    resolve(caFile) === join(pki, 'etcd/ca.crt') && (await pathExists(join(pki, '../manifests/etcd.yaml')));
  const cas: readonly Certificate[] = await readCertificates(caFile).catch(() => []);
  if (!isOnHost && !(allCertify('::1') && cas.some(isCreatedByKubeadm))) return undefined;
  const { data } = kubeadmSchema.safeParse(isOnHost ? { pki, manifests: join(pki, '../manifests') } : {});
  return { kubeadm: data ?? kubeadmSchema.parse({}) };
}
