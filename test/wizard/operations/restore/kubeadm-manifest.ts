import { stringify } from 'yaml';

export interface ManifestChanges {
  readonly hostPath?: string;
  readonly image?: string;
  readonly args?: readonly string[];
  readonly env?: readonly object[];
  readonly mounts?: readonly object[];
}

/** The parts of kubeadm's etcd.yaml that a restore reads. */
export function kubeadmManifest(changes: ManifestChanges): string {
  const { hostPath = '/var/lib/etcd', image = 'registry.k8s.io/etcd:3.6.4-0', args, env } = changes;
  const command = ['etcd', '--name=node1', '--data-dir=/var/lib/etcd'];
  const volumeMounts = [{ name: 'etcd-data', mountPath: '/var/lib/etcd' }, ...(changes.mounts ?? [])];
  const volumes = [
    { name: 'etcd-data', hostPath: { path: hostPath } },
    { name: 'disk', hostPath: { path: '/mnt/disk' } },
  ];
  return stringify({
    kind: 'Pod',
    spec: { containers: [{ name: 'etcd', image, command, args, env, volumeMounts }], volumes },
  });
}
