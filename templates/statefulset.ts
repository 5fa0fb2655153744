// The manifests of a cluster that runs as a StatefulSet.

import { containerVariables, doubleQuotedScalar, yamlDocuments } from './kubernetes.ts';
import { containerProbes, containerResources, containerSecurity, type PodFields } from './pod-fields.ts';
import type { Variables } from './quoting.ts';

export interface StatefulSet {
  /** The name of the StatefulSet, its Service and all other objects. */
  readonly name: string;
  readonly namespace: string;
  readonly replicas: number;
  readonly image: string;
  readonly command: readonly [string, ...string[]];
  /** The member's environment variables. Their values may contain `podNameMarker`. */
  readonly variables: Variables;
  /**
   * Variables that a member reads only at its first start. They are in a ConfigMap, so changing them restarts no pod.
   */
  readonly initialVariables: Variables;
  readonly ports: { readonly client: number; readonly peer: number; readonly metrics: number };
  /** Where the Secret and the volume are mounted. */
  readonly secretFolder: string;
  readonly volumeFolder: string;
  readonly storage: string;
  readonly storageClass?: string | undefined;
  readonly pod: PodFields & {
    readonly imagePullSecrets?: readonly string[];
    readonly nodeSelector?: Readonly<Record<string, string>>;
    readonly tolerations?: readonly object[];
    readonly runAsUser?: number | 'auto';
  };
}

type Named = Pick<StatefulSet, 'name' | 'namespace'>;

/** The non-root UID of distroless images, also used by Quorate's image. */
const defaultUser = 65_532;

const labelsOf = (name: string) => ({ 'app.kubernetes.io/name': 'quorate', 'app.kubernetes.io/instance': name });

const objectOf = (apiVersion: string, kind: string, { name, namespace }: Named) => ({
  apiVersion,
  kind,
  metadata: { name, namespace, labels: labelsOf(name) },
});

function containerOf(set: StatefulSet): object {
  const variables = containerVariables(set.variables, set.pod);
  return {
    name: set.command[0],
    image: set.image,
    imagePullPolicy: 'IfNotPresent',
    command: set.command.map(doubleQuotedScalar),
    envFrom: [{ configMapRef: { name: set.name } }],
    env: [{ name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }, ...variables],
    ports: Object.entries(set.ports).map(([name, containerPort]) => ({ name, containerPort })),
    resources: containerResources({ cpu: '100m', memory: '256Mi' }, set.pod),
    ...containerProbes({ port: set.ports.metrics }, set.pod),
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      ...containerSecurity([], set.pod),
    },
    volumeMounts: [
      { name: 'certificates', mountPath: set.secretFolder, readOnly: true },
      { name: 'data', mountPath: set.volumeFolder },
    ],
  };
}

function podOf(set: StatefulSet): object {
  const otherNodes = { labelSelector: { matchLabels: labelsOf(set.name) }, topologyKey: 'kubernetes.io/hostname' };
  const { runAsUser: user = defaultUser } = set.pod;
  return {
    automountServiceAccountToken: false,
    // With service links, a Service named etcd would set ETCD_* variables, which the member would read as settings.
    enableServiceLinks: false,
    securityContext: {
      runAsNonRoot: true,
      ...(user !== 'auto' && { runAsUser: user, runAsGroup: user, fsGroup: user }),
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    imagePullSecrets: set.pod.imagePullSecrets?.map((name) => ({ name })),
    nodeSelector: set.pod.nodeSelector,
    tolerations: set.pod.tolerations,
    priorityClassName: set.pod.priorityClassName,
    affinity: {
      podAntiAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: otherNodes }],
      },
    },
    containers: [containerOf(set)],
    volumes: [{ name: 'certificates', secret: { secretName: set.name, defaultMode: 0o440 } }],
  };
}

/** A headless Service, a ConfigMap, the StatefulSet and its PodDisruptionBudget. They contain no secrets. */
export function statefulSetManifests(set: StatefulSet): string {
  const { name, replicas, ports, storage, storageClass } = set;
  const selector = () => ({ matchLabels: labelsOf(name) });
  const service = {
    clusterIP: 'None',
    // Members have to find each other before any of them is ready.
    publishNotReadyAddresses: true,
    selector: labelsOf(name),
    ports: Object.entries(ports).map(([name, port]) => ({ name, port })),
  };
  const claim = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: storageClass,
    resources: { requests: { storage } },
  };
  const spec = {
    serviceName: name,
    replicas,
    // OrderedReady would deadlock: no member is ready without a quorum.
    podManagementPolicy: 'Parallel',
    selector: selector(),
    template: {
      metadata: { labels: { ...set.pod.labels, ...labelsOf(name) }, annotations: set.pod.annotations },
      spec: podOf(set),
    },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  return yamlDocuments([
    { ...objectOf('v1', 'Service', set), spec: service },
    { ...objectOf('v1', 'ConfigMap', set), data: set.initialVariables },
    { ...objectOf('apps/v1', 'StatefulSet', set), spec },
    { ...objectOf('policy/v1', 'PodDisruptionBudget', set), spec: { maxUnavailable: 1, selector: selector() } },
  ]);
}

/** The Secret that the pods mount. */
export function statefulSetSecret(set: Named, files: ReadonlyMap<string, Buffer>): string {
  const data = Object.fromEntries([...files].map(([name, content]) => [name, content.toString('base64')]));
  return yamlDocuments([{ ...objectOf('v1', 'Secret', set), type: 'Opaque', data }]);
}
