import type { LeafProfile } from '#pki';

/** The profile of each certificate, by its path in kubeadm's folder. */
export const kubeadmProfiles: Readonly<Record<string, LeafProfile>> = {
  'etcd/server.crt': 'server',
  'etcd/peer.crt': 'peer',
  'etcd/healthcheck-client.crt': 'healthcheck-client',
  'apiserver-etcd-client.crt': 'apiserver-etcd-client',
};
