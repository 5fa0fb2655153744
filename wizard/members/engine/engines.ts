import { type EngineName, localEtcdPath, type Plan } from '../../plan/plan.ts';
import type { Engine } from './engine.ts';
import { etcdEngine, etcdEngineAt } from './etcd.ts';
import { includedEngine } from './included.ts';

export const enginesByName: Readonly<Record<EngineName, Engine>> = { included: includedEngine, etcd: etcdEngine };

export function engineFor(plan: Pick<Plan, 'cluster'>): Engine {
  const path = localEtcdPath(plan);
  return path === undefined ? enginesByName[plan.cluster.engine] : etcdEngineAt(path);
}
