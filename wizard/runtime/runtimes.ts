import type { Plan, RunMode } from '../plan/plan.js';
import { externalRuntime } from './external/runtime.js';
import { localRuntime } from './local/runtime.js';
import type { Runtime } from './runtime.js';
import { statefulSetRuntime } from './statefulset/runtime.js';
import { staticPodRuntime } from './static-pod.js';
import { systemdRuntime } from './systemd.js';

const runtimes: Readonly<Record<RunMode, (plan: Plan) => Runtime>> = {
  local: localRuntime,
  systemd: systemdRuntime,
  'static-pod': staticPodRuntime,
  statefulset: statefulSetRuntime,
  external: externalRuntime,
};

export const runtimeFor = (plan: Plan): Runtime => runtimes[plan.cluster.run](plan);

/** Whether no member has a process. They then read new files when they start. */
export const isStopped = async (plan: Plan, dir: string): Promise<boolean> =>
  (await runtimeFor(plan).driver.stoppedMembers(dir)).length === plan.members.length;
