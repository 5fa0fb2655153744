import type { EngineName, Plan } from '../../plan/plan.ts';
import type { Engine } from './engine.ts';
import { etcdEngine } from './etcd.ts';
import { includedEngine } from './included.ts';

export const enginesByName: Readonly<Record<EngineName, Engine>> = { included: includedEngine, etcd: etcdEngine };

export const engineFor = ({ cluster }: Pick<Plan, 'cluster'>): Engine => enginesByName[cluster.engine];
