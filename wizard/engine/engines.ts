import type { EngineName, Plan } from '../plan/plan.js';
import type { Engine } from './engine.js';
import { etcd } from './etcd.js';
import { included } from './included.js';

export const enginesByName: Readonly<Record<EngineName, Engine>> = { included, etcd };

export const engineFor = ({ cluster }: Pick<Plan, 'cluster'>): Engine => enginesByName[cluster.engine];
