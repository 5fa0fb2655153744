import { defaultKubernetes } from './kubernetes-schema.ts';
import type { Plan } from './plan.ts';

export const namespaceOf = ({ cluster }: Plan): string => cluster.kubernetes?.namespace ?? defaultKubernetes.namespace;
