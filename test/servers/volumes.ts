import type { KubernetesNode } from './node.ts';

/** There is no provisioner. */
export async function addVolumes({ run, shell }: KubernetesNode, count: number): Promise<void> {
  const node = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['node1'] }] };
  const items = Array.from({ length: count }, (_, at) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `volume-${at}` },
    spec: {
      capacity: { storage: '8Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: `/var/lib/volume-${at}` },
      nodeAffinity: { required: { nodeSelectorTerms: [node] } },
    },
  }));
  await run(`mkdir ${items.map(({ spec }) => spec.local.path).join(' ')}`);
  await shell(`echo '${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}' | kubectl create -f -`);
}
