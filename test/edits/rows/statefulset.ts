// Quorate renders a StatefulSet's manifests, and applying them is left to the user. These rows check the manifests.

import { add, type Edit, remove, rename, reorder, set } from '../edit.ts';

interface ManifestRow {
  readonly edits: readonly Edit[];
  /** A path in the StatefulSet, and its value after the edits. */
  readonly path: string;
  readonly value: unknown;
}

const section = 'cluster.kubernetes';
const secrets = `${section}.imagePullSecrets`;
const tolerations = `${section}.tolerations`;
const env = 'cluster.pod.env';
const capabilities = 'cluster.pod.securityContext.capabilities.add';
const pod = 'spec.template.spec';
const claim = 'spec.volumeClaimTemplates.0.spec';

export const initialStatefulSet: readonly Edit[] = [
  set('cluster.run', 'statefulset'),
  set('members', [{ name: 'demo-0', host: 'demo-0.demo.default.svc' }]),
  set(env, [
    { name: 'A', value: '1' },
    { name: 'B', value: '2' },
  ]),
  set(capabilities, ['CHOWN', 'KILL']),
  set(secrets, ['a', 'b']),
  set(tolerations, [{ key: 'a' }, { key: 'b' }]),
];

const copied = (field: string, path: string, value: string | number | boolean): ManifestRow => ({
  edits: [set(field, value)],
  path,
  value,
});

const ofContainer = (field: string, value: string | number | boolean): ManifestRow =>
  copied(`cluster.pod.${field}`, `${pod}.containers.0.${field}`, value);

const podRows: readonly ManifestRow[] = [
  copied('cluster.pod.labels[team]', 'spec.template.metadata.labels.team', 'data'),
  copied('cluster.pod.annotations[note]', 'spec.template.metadata.annotations.note', 'a: b'),
  copied('cluster.pod.priorityClassName', `${pod}.priorityClassName`, 'higher'),
  ...['requests', 'limits'].flatMap((kind) =>
    Object.entries({ cpu: 2, memory: '1Gi', 'ephemeral-storage': '2G' }).map(([name, value]) =>
      ofContainer(`resources.${kind}.${name}`, value),
    ),
  ),
  ...['startupProbe', 'livenessProbe', 'readinessProbe'].flatMap((probe) =>
    ['initialDelaySeconds', 'periodSeconds', 'timeoutSeconds', 'failureThreshold'].map((field) =>
      ofContainer(`${probe}.${field}`, 7),
    ),
  ),
  ofContainer('securityContext.allowPrivilegeEscalation', true),
  ofContainer('securityContext.privileged', true),
  ofContainer('securityContext.readOnlyRootFilesystem', false),
  ...['user', 'role', 'type', 'level'].map((field) => ofContainer(`securityContext.seLinuxOptions.${field}`, 's0')),
  ...['securityContext.seccompProfile', 'securityContext.appArmorProfile'].map((profile) => ({
    edits: [set(`cluster.pod.${profile}.type`, 'Localhost'), set(`cluster.pod.${profile}.localhostProfile`, 'store')],
    path: `${pod}.containers.0.${profile}`,
    value: { type: 'Localhost', localhostProfile: 'store' },
  })),
  {
    edits: [
      add(capabilities, 'SYS_NICE'),
      remove(capabilities, 'CHOWN'),
      rename(capabilities, 'KILL', 'IPC_LOCK'),
      reorder(capabilities),
    ],
    path: `${pod}.containers.0.securityContext.capabilities.add`,
    value: ['SYS_NICE', 'IPC_LOCK'],
  },
  {
    edits: [
      add(env, { name: 'C', value: '3' }),
      remove(env, 'A'),
      rename(env, 'B', 'D'),
      set(`${env}[D].value`, '4'),
      reorder(env),
    ],
    path: `${pod}.containers.0.env.-1`,
    value: { name: 'D', value: '4' },
  },
];

export const statefulSetRows: readonly ManifestRow[] = [
  {
    edits: [set('cluster.etcdVersion', '3.5.21')],
    path: `${pod}.containers.0.image`,
    value: 'gcr.io/etcd-development/etcd:v3.5.21',
  },
  {
    edits: [set('cluster.etcdVersion', undefined)],
    path: `${pod}.containers.0.image`,
    value: 'registry.k8s.io/etcd:3.5.33-0',
  },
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
  ...podRows,
];
