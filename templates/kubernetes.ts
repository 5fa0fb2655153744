import { Scalar, stringify, YAMLMap } from 'yaml';
import { containerProbes, containerResources, containerSecurity, type PodFields } from './pod-fields.ts';
import { quoteShellIfNeeded, TemplateError, type Variables } from './quoting.ts';

/** A member as a static pod, which the kubelet starts from a file, without the API server. */
export interface StaticPod {
  readonly name: string;
  readonly component: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly variables: Variables;
  /**
   * The folder with the certificates, at the same path on the host and in the container. Static pods can't use Secrets.
   */
  readonly certificateFolder: string;
  readonly dataFolder: string;
  /** A folder of the host for log files, if the member writes any. */
  readonly logFolder?: string;
  /** The port of /livez and /readyz on the host's loopback address, without TLS. */
  readonly metricsPort: number;
  /** Whether the member listens on a port below 1024. */
  readonly lowPort?: boolean;
  /** A symbolic link to the member's data. While it exists and its target does not, the member does not start. */
  readonly dataLink?: string;
  /**
   * Keeps the member from starting empty on a host where no script creates `dataLink`.
   * - `marker`: the included store records that it has data in the folder that the kubelet creates at that path.
   * - `member-folder`: etcd can't record that, so it never starts without the folder `member` in its data folder.
   */
  readonly dataGuard?: 'marker' | 'member-folder';
  /** The user's fields, which override or extend the pod's defaults. */
  readonly fields?: PodFields;
}

/**
 * Makes YAML write a value in double quotes, because parsers differ on which values need quotes.
 * @internal
 */
export function doubleQuotedScalar(value: string): Scalar {
  const scalar = new Scalar(value);
  scalar.type = Scalar.QUOTE_DOUBLE;
  return scalar;
}

/** Kubernetes parses YAML 1.1, in which yes, on and 1:20 are not strings. Writing YAML 1.1 quotes them. */
export const yamlDocuments = (documents: readonly object[]): string =>
  documents.map((document) => stringify(document, { version: '1.1', lineWidth: 0 })).join('---\n');

/** In a member's variables, this stands for the name of its pod. No setting can contain it. */
export const podNameMarker = '\0POD_NAME\0';

/** In the value of a variable, Kubernetes expands `$(NAME)`, and reads `$$` as `$`. */
const escapePodValue = (value: string): string =>
  value.replaceAll('$', () => '$$').replaceAll(podNameMarker, '$(POD_NAME)');

/** The value that a member gets for one of its variables in a static pod's manifest. */
export const unescapePodValue = (value: string): string => value.replaceAll('$$', '$');

/**
 * Returns a container's `env` list: the member's variables, followed by the user's. Only the user's are in the syntax
 * of Kubernetes already.
 * @internal
 */
export function containerVariables(variables: Variables, { env = [] }: PodFields): readonly object[] {
  const own = Object.entries(variables).map(([name, value]) => ({ name, value: escapePodValue(value) }));
  return [...own, ...env].map(({ name, value }) => ({ name, value: doubleQuotedScalar(value) }));
}

/**
 * Builds a YAML map in which the key `image` is quoted. The host scripts find the container's image by searching for
 * its line, and must not match a label or annotation with that name.
 */
function withQuotedImageKey(entries: Readonly<Record<string, string>>): YAMLMap {
  const map = new YAMLMap();
  for (const [key, value] of Object.entries(entries)) map.set(key === 'image' ? doubleQuotedScalar(key) : key, value);
  return map;
}

/**
 * The values of the built-in priority classes. Without an API server, nothing resolves priorityClassName to a number.
 */
const builtInPriorities: ReadonlyMap<string, number> = new Map([
  ['system-node-critical', 2_000_001_000],
  ['system-cluster-critical', 2_000_000_000],
]);

const staticPodHeader = `# Runs one member of the cluster. The kubelet starts it from this file, without an API server.
# Written by Quorate, and replaced by updates. Changes belong in the plan:
#   cluster.pod       labels, annotations, variables, resources, priority, security context, the probes' timing
#   cluster.settings  etcd's flags, which are the variables below
#   cluster.image     the image
# It uses the host's network, and is probed on the loopback address. It runs as root, which owns the host's keys.
# A volume data-check keeps it from starting while its data is missing, as when a disk is not mounted.
# Keep no copy of this file in the kubelet's folder: the kubelet would read that too.
`;

const dataCheckPath = '/run/data-check';

const memberFolderHeader = ({ dataFolder }: StaticPod): string =>
  `# etcd does not start without the folder "member" of its data. Only for the first start of a new or replaced member:
#   mkdir -p -m 700 ${quoteShellIfNeeded(`${dataFolder}/member`)}
`;

/**
 * The container runtime can't create a missing mount point in a read-only mount, so every start of the container fails
 * without the folder `member`. A hostPath of the type Directory is checked only when the pod is set up: at a restart of
 * the container, the runtime would create it.
 */
const memberFolderMounts = [
  { name: 'data', mountPath: '/run/required-data', readOnly: true },
  { name: 'required-data', mountPath: '/run/required-data/member', readOnly: true },
];

/** The manifest for the kubelet's staticPodPath. */
export function staticPod(pod: StaticPod): string {
  const { fields = {} } = pod;
  const { labels, annotations, priorityClassName = 'system-node-critical' } = fields;
  const capabilities = ['DAC_OVERRIDE', ...(pod.lowPort === true ? ['NET_BIND_SERVICE'] : [])];
  const logFolders = pod.logFolder === undefined ? [] : [pod.logFolder];
  const dataLinks = pod.dataLink === undefined ? [] : [pod.dataLink];
  const writesMarker = pod.dataGuard === 'marker' && pod.dataLink !== undefined;
  const needsMemberFolder = pod.dataGuard === 'member-folder';
  const manifest = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: pod.name,
      namespace: 'kube-system',
      labels: withQuotedImageKey({ component: pod.component, tier: 'control-plane', ...labels }),
      annotations: annotations && withQuotedImageKey(annotations),
    },
    spec: {
      hostNetwork: true,
      priorityClassName,
      priority: builtInPriorities.get(priorityClassName),
      securityContext: { seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name: pod.component,
          image: pod.image,
          imagePullPolicy: 'IfNotPresent',
          command: pod.command.map(doubleQuotedScalar),
          env: containerVariables(
            { ...pod.variables, ...(writesMarker && { QUORATE_DATA_MARKER: dataCheckPath }) },
            fields,
          ),
          resources: containerResources({ cpu: '100m', memory: '100Mi' }, fields),
          ...containerProbes({ host: '127.0.0.1', port: pod.metricsPort }, fields),
          securityContext: {
            // Run as root, which owns the host's keys. The data may belong to another user, from an etcd that ran there
            // before.
            runAsUser: 0,
            runAsGroup: 0,
            ...containerSecurity(capabilities, fields),
          },
          volumeMounts: [
            { name: 'certificates', mountPath: pod.certificateFolder, readOnly: true },
            { name: 'data', mountPath: pod.dataFolder },
            ...logFolders.map((mountPath) => ({ name: 'logs', mountPath })),
            ...dataLinks.map(() => ({ name: 'data-check', mountPath: dataCheckPath, readOnly: !writesMarker })),
            ...(needsMemberFolder ? memberFolderMounts : []),
          ],
        },
      ],
      volumes: [
        { name: 'certificates', hostPath: { path: pod.certificateFolder, type: 'Directory' } },
        { name: 'data', hostPath: { path: pod.dataFolder, type: 'DirectoryOrCreate' } },
        ...logFolders.map((path) => ({ name: 'logs', hostPath: { path, type: 'DirectoryOrCreate' } })),
        ...dataLinks.map((path) => ({ name: 'data-check', hostPath: { path, type: 'DirectoryOrCreate' } })),
        ...(needsMemberFolder ? [{ name: 'required-data', emptyDir: {} }] : []),
      ],
    },
  };
  return staticPodHeader + (needsMemberFolder ? memberFolderHeader(pod) : '') + yamlDocuments([manifest]);
}

/** A certificate as a Kubernetes Secret. */
export interface TlsSecret {
  readonly name: string;
  /** If absent, kubectl uses its current namespace. */
  readonly namespace?: string;
  /** The Secret's type. An Ingress needs kubernetes.io/tls, which requires a private key. */
  readonly type: 'kubernetes.io/tls' | 'Opaque';
  /** The certificate in PEM. Absent if the Secret contains only a CA certificate. */
  readonly certificatePem?: string;
  readonly keyPem?: string;
  readonly caPem: string;
  /** Additional entries for the Secret's data, such as `endpoints`. */
  readonly extra?: Readonly<Record<string, string>>;
}

const label = '[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?';
const subdomain = new RegExp(`^${label}(\\.${label})*$`);
const maxNameLength = 253;

/** Whether this is a valid name for a Secret (RFC 1123 subdomain). */
export const isSecretName = (text: string): boolean => text.length <= maxNameLength && subdomain.test(text);
/** Whether this is a valid name for a namespace (RFC 1123 label). */
export const isNamespaceName = (text: string): boolean => new RegExp(`^${label}$`).test(text);

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/**
 * Returns the manifest of a Secret, for `kubectl apply`.
 * @throws {@link TemplateError} if a name is invalid, or if the type kubernetes.io/tls lacks a certificate or key.
 */
export function tlsSecret({ name, namespace, type, certificatePem, keyPem, caPem, extra = {} }: TlsSecret): string {
  if (!isSecretName(name))
    throw new TemplateError(`${JSON.stringify(name)} is not a valid name for a Secret`, { name });
  if (namespace !== undefined && !isNamespaceName(namespace)) {
    throw new TemplateError(`${JSON.stringify(namespace)} is not a valid name for a namespace`, { namespace });
  }
  if (type === 'kubernetes.io/tls' && (keyPem === undefined || certificatePem === undefined)) {
    throw new TemplateError('a Secret of type kubernetes.io/tls needs a certificate and its key', { name });
  }
  const manifest = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    type,
    data: {
      'ca.crt': base64(caPem),
      ...(certificatePem === undefined ? {} : { 'tls.crt': base64(certificatePem) }),
      ...(keyPem === undefined ? {} : { 'tls.key': base64(keyPem) }),
      ...Object.fromEntries(Object.entries(extra).map(([key, value]) => [key, base64(value)])),
    },
  };
  return yamlDocuments([manifest]);
}

export const kubeadmVersions = ['v1beta4', 'v1beta3'] as const;
export type KubeadmVersion = (typeof kubeadmVersions)[number];

/** An etcd cluster that kubeadm does not manage (external etcd). */
export interface ExternalEtcd {
  readonly apiVersion: KubeadmVersion;
  /** The prefix under which Kubernetes stores its keys, instead of /registry/. It requires the API version v1beta4. */
  readonly prefix?: string | undefined;
  readonly endpoints: readonly string[];
  /** Paths on the hosts of the control plane. */
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/** The document for `kubeadm init --config`. kubeadm has defaults for everything else in it. */
export function kubeadmConfiguration({ apiVersion, prefix, ...external }: ExternalEtcd): string {
  const extraArgs = [
    { name: 'etcd-prefix', value: prefix },
    // With its own prefix, Kubernetes shares the store. Compaction affects all keys, so it is left to the store.
    { name: 'etcd-compaction-interval', value: '0s' },
  ];
  const configuration = {
    apiVersion: `kubeadm.k8s.io/${apiVersion}`,
    kind: 'ClusterConfiguration',
    etcd: { external },
    ...(prefix !== undefined && { apiServer: { extraArgs } }),
  };
  return yamlDocuments([configuration]);
}
