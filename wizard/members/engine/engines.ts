import type { EngineName, Plan } from '../../plan/plan.js';
import type { Engine } from './engine.js';
import { etcdEngine } from './etcd.js';
import { includedEngine } from './included.js';

export const enginesByName: Readonly<Record<EngineName, Engine>> = { included: includedEngine, etcd: etcdEngine };

export const engineFor = ({ cluster }: Pick<Plan, 'cluster'>): Engine => enginesByName[cluster.engine];
