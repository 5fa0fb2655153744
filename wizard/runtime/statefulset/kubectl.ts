import { defaultKubernetes } from '../../plan/kubernetes-schema.js';
import type { Plan } from '../../plan/plan.js';

export const namespaceOf = ({ cluster }: Plan): string => cluster.kubernetes?.namespace ?? defaultKubernetes.namespace;

export const contextOptions = ({ cluster }: Plan): readonly string[] =>
  cluster.kubernetes?.context === undefined ? [] : [`--context=${cluster.kubernetes.context}`];

/** The kubectl options that select the cluster and the namespace of the pods. */
export const kubectlOptions = (plan: Plan): readonly string[] => [...contextOptions(plan), '-n', namespaceOf(plan)];
