// The schema of the parts of a plan that concern Kubernetes: a StatefulSet of its own, kubeadm's etcd, and the hosts of
// a control plane.

import * as z from 'zod';
import { sshArgumentSchema, stringWithRule } from './operation-schema.ts';
import { patternRule } from './rules.ts';

const label = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

const hostPath = stringWithRule(
  patternRule(/^(\/[\w.+-]+)+$/, 'is not an absolute path', 'use letters, digits, . _ + and -'),
);

export const objectName = stringWithRule(
  patternRule(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/, 'is not a valid name in Kubernetes', 'use a-z, 0-9, . and -'),
);
const labelKey = stringWithRule(patternRule(/^([a-z0-9.-]{1,253}\/)?[\w.-]{1,63}$/, 'is not a valid label key'));
const labelValue = stringWithRule(patternRule(/^[\w.-]{0,63}$/, 'is not a valid label value'));

const tolerationSchema = z.strictObject({
  key: labelKey.exactOptional(),
  operator: z.enum(['Equal', 'Exists']).exactOptional(),
  value: labelValue.exactOptional(),
  effect: z.enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute']).exactOptional(),
  tolerationSeconds: z.int().min(0).exactOptional(),
});

export const defaultKubernetes = { namespace: 'default', storage: '8Gi' } as const;

/** For `run: statefulset`. */
export const kubernetesSchema = z.strictObject({
  namespace: stringWithRule(
    patternRule(label, 'is not a valid name for a namespace', 'use a-z, 0-9 and -'),
  ).exactOptional(),
  /** The context of kubectl; by default its current one. */
  context: stringWithRule(patternRule(/^[\w][\w.:@/-]*$/, 'is not a valid name for a context')).exactOptional(),
  /** The size of each member's volume. */
  storage: stringWithRule(patternRule(/^[1-9]\d*[MGT]i?$/, 'is not a size', 'example: 8Gi')).exactOptional(),
  storageClass: stringWithRule(
    patternRule(/^[a-z0-9][a-z0-9.-]*$/, 'is not a valid name for a storage class'),
  ).exactOptional(),
  /** The names of Secrets in the namespace. */
  imagePullSecrets: z.array(objectName).max(100).exactOptional(),
  nodeSelector: z.record(labelKey, labelValue).exactOptional(),
  tolerations: z.array(tolerationSchema).max(100).exactOptional(),
  priorityClassName: objectName.exactOptional(),
  /** The pods' user and group ID. `auto` omits them, for platforms that assign their own, such as OpenShift. */
  runAsUser: z
    .union(
      [
        z
          .int()
          .min(1)
          .max(2 ** 31 - 1),
        z.literal('auto'),
      ],
      'must be a user ID or auto',
    )
    .exactOptional(),
});

/** For `run: external`: the folders of kubeadm on the members' hosts. */
export const kubeadmSchema = z.strictObject({
  pki: hostPath.default('/etc/kubernetes/pki'),
  manifests: hostPath.default('/etc/kubernetes/manifests'),
});

/** The hosts whose API servers use this cluster as their external etcd. */
export const controlPlaneSchema = z.strictObject({
  /** SSH destinations. */
  hosts: z.array(sshArgumentSchema).min(1).max(100),
  /** Where the API server's `--etcd-*` flags point to. */
  folder: hostPath.exactOptional(),
});

/** The name and address that Kubernetes gives the pod with this ordinal. */
export const podMember = (cluster: string, namespace: string, ordinal: number) => ({
  name: `${cluster}-${ordinal}`,
  host: `${cluster}-${ordinal}.${cluster}.${namespace}.svc`,
});
