import { defaultKubernetes } from './kubernetes-schema.js';
import type { Plan } from './plan.js';

export const namespaceOf = ({ cluster }: Plan): string => cluster.kubernetes?.namespace ?? defaultKubernetes.namespace;
