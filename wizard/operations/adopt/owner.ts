// Recognises the tools whose members `quorate deploy` can't take over, by the names that they give their CAs.

import { dirname, join, resolve } from 'node:path';
import { isTaken } from '#pki';
import { kubeadmShape } from '../../plan/kubernetes-shape.js';
import type { Running } from './adopted-plan.js';

/** @param caFile as it was given to `adopt` @returns undefined if the members were set up by hand */
export async function externalOwner({ members }: Pick<Running, 'members'>, caFile = ''): Promise<Running['external']> {
  const issuers = members.map(({ served }) => served?.issuer ?? '');
  // k3s and RKE2.
  if (issuers.some((name) => name.startsWith('etcd-server-ca@'))) return {};
  // kubespray and many tutorials use this name too, but give their members no certificate with their own name and localhost.
  const hasKubeadmNames = members.every(
    ({ name, served }) => served?.commonName === name && served.names.some(({ value }) => value === 'localhost'),
  );
  if (!issuers.every((name) => name === 'etcd-ca') || !hasKubeadmNames) return undefined;
  const pki = dirname(dirname(resolve(caFile)));
  const isOnHost = resolve(caFile) === join(pki, 'etcd/ca.crt') && (await isTaken(join(pki, '../manifests/etcd.yaml')));
  const { data } = kubeadmShape.safeParse(isOnHost ? { pki, manifests: join(pki, '../manifests') } : {});
  return { kubeadm: data ?? kubeadmShape.parse({}) };
}
