// Quorate renders a StatefulSet's manifests, and applying them is left to the user. These rows check the manifests.

import { add, type Edit, remove, rename, reorder, set } from '../edit.js';

interface ManifestRow {
  readonly edits: readonly Edit[];
  /** A path in the StatefulSet, and its value after the edits. */
  readonly path: string;
  readonly value: unknown;
}

const section = 'cluster.kubernetes';
const secrets = `${section}.imagePullSecrets`;
const tolerations = `${section}.tolerations`;
const pod = 'spec.template.spec';
const claim = 'spec.volumeClaimTemplates.0.spec';

export const initialStatefulSet: readonly Edit[] = [
  set('cluster.run', 'statefulset'),
  set('members', [{ name: 'demo-0', host: 'demo-0.demo.default.svc' }]),
  set(secrets, ['a', 'b']),
  set(tolerations, [{ key: 'a' }, { key: 'b' }]),
];

const copied = (field: string, path: string, value: string | number): ManifestRow => ({
  edits: [set(field, value)],
  path,
  value,
});

export const statefulSetRows: readonly ManifestRow[] = [
  copied('cluster.image', `${pod}.containers.0.image`, 'registry.example/store:2'),
  copied(`${section}.storage`, `${claim}.resources.requests.storage`, '20Gi'),
  copied(`${section}.storageClass`, `${claim}.storageClassName`, 'fast'),
  copied(`${section}.nodeSelector[disk]`, `${pod}.nodeSelector.disk`, 'ssd'),
  copied(`${section}.priorityClassName`, `${pod}.priorityClassName`, 'high'),
  copied(`${section}.runAsUser`, `${pod}.securityContext.runAsUser`, 1000),
  {
    edits: [add(secrets, 'c'), remove(secrets, 'a'), rename(secrets, 'b', 'd'), reorder(secrets)],
    path: `${pod}.imagePullSecrets`,
    value: [{ name: 'c' }, { name: 'd' }],
  },
  {
    edits: [
      add(tolerations, { key: 'c' }),
      remove(tolerations, '0'),
      rename(tolerations, '0', 'd', 'key'),
      reorder(tolerations),
    ],
    path: `${pod}.tolerations`,
    value: [{ key: 'c' }, { key: 'd' }],
  },
  ...Object.entries({
    key: 'dedicated',
    operator: 'Equal',
    value: 'store',
    effect: 'NoExecute',
    tolerationSeconds: 60,
  }).map(([field, value]) => copied(`${tolerations}[0].${field}`, `${pod}.tolerations.0.${field}`, value)),
  {
    edits: [set(`${section}.namespace`, 'store'), set('members[0].host', 'demo-0.demo.store.svc')],
    path: 'metadata.namespace',
    value: 'store',
  },
];
