import { isFilesOnly, type Plan, type RunMode } from '../../plan/plan.ts';
import { externalRuntime } from './external/runtime.ts';
import { filesOnlyRuntime } from './files-only.ts';
import { localRuntime } from './local/runtime.ts';
import type { Runtime } from './runtime.ts';
import { statefulSetRuntime } from './statefulset/runtime.ts';
import { staticPodRuntime } from './static-pod.ts';
import { systemdRuntime } from './systemd.ts';

const runtimes: Readonly<Record<RunMode, (plan: Plan) => Runtime>> = {
  local: localRuntime,
  systemd: systemdRuntime,
  'static-pod': staticPodRuntime,
  statefulset: statefulSetRuntime,
  external: externalRuntime,
};

export function runtimeFor(plan: Plan): Runtime {
  const runtime = runtimes[plan.cluster.run](plan);
  return isFilesOnly(plan) ? filesOnlyRuntime(plan, runtime) : runtime;
}

/**
 * Whether all members are known to be stopped. They need no reload then, because they read new files when they start.
 */
export const isStopped = async (plan: Plan, dir: string): Promise<boolean> =>
  (await runtimeFor(plan).driver.stoppedMembers(dir)).length === plan.members.length;

export { allowTunnels } from './hosts/allow-tunnels.ts';
