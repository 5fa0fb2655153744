// Merges the pod fields that the user set in the plan with the defaults, for static pods and the StatefulSet.

type Quantities = Readonly<Partial<Record<string, string | number>>>;
type ProbeTiming = Readonly<
  Partial<Record<'initialDelaySeconds' | 'periodSeconds' | 'timeoutSeconds' | 'failureThreshold', number>>
>;

interface SecurityContext {
  readonly privileged?: boolean;
  readonly capabilities?: { readonly add?: readonly string[] };
  readonly [field: string]: unknown;
}

/** Fields of the pod and of its container, by their names in Kubernetes. */
export interface PodFields {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  readonly resources?: { readonly requests?: Quantities; readonly limits?: Quantities };
  readonly priorityClassName?: string;
  readonly securityContext?: SecurityContext;
  readonly startupProbe?: ProbeTiming;
  readonly livenessProbe?: ProbeTiming;
  readonly readinessProbe?: ProbeTiming;
}

/**
 * Returns a container's resources. A resource for which the user set a limit gets no default request, because the
 * default might exceed that limit. Kubernetes then uses the limit as the request.
 */
export function containerResources(defaults: Quantities, { resources = {} }: PodFields): object {
  const { requests, limits } = resources;
  const unlimited = Object.entries(defaults).filter(([name]) => limits?.[name] === undefined);
  return { requests: { ...Object.fromEntries(unlimited), ...requests }, limits };
}

/**
 * Returns a container's security context, which drops all capabilities except `needed` and those that the user adds.
 * @param needed - The capabilities that the member can't run without.
 */
export function containerSecurity(needed: readonly string[], { securityContext = {} }: PodFields): object {
  const { capabilities, ...others } = securityContext;
  const add = [...new Set([...needed, ...(capabilities?.add ?? [])])];
  return {
    // Kubernetes rejects a privileged container that forbids privilege escalation.
    allowPrivilegeEscalation: securityContext.privileged === true,
    ...others,
    capabilities: { drop: ['ALL'], ...(add.length > 0 && { add }) },
  };
}

/** Where the kubelet sends its probes. Without `host`, it uses the pod's address. */
interface ProbeTarget {
  readonly host?: string;
  readonly port: number;
}

const probe = (path: string, { host, port }: ProbeTarget, timing: ProbeTiming): object => ({
  httpGet: { host, path, port, scheme: 'HTTP' },
  timeoutSeconds: 15,
  ...timing,
});

/** Returns a container's probes. The default timings are those of kubeadm's etcd pod, which tolerate slow disks. */
export const containerProbes = (target: ProbeTarget, fields: PodFields): object => ({
  startupProbe: probe('/readyz', target, { periodSeconds: 10, failureThreshold: 24, ...fields.startupProbe }),
  livenessProbe: probe('/livez', target, { periodSeconds: 10, failureThreshold: 8, ...fields.livenessProbe }),
  readinessProbe: probe('/readyz', target, { periodSeconds: 1, failureThreshold: 3, ...fields.readinessProbe }),
});
