// Selects the runtime of a plan, and refuses what its run mode can't do.

import assert from 'node:assert';
import type { DirState } from '../../dir/dir-state.ts';
import type { Session } from '../../dir/session.ts';
import { isFilesOnly, kubeadmOf, type Plan, type RunMode } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { usageError } from '../../util/errors/usage.ts';
import type { RolloutDriver, RolloutRequest } from './driver.ts';
import { externalRuntime } from './external/runtime.ts';
import { filesOnlyRuntime } from './files-only.ts';
import type { HostLayout } from './host-layout.ts';
import { sshRuntime } from './hosts/runtime.ts';
import { localRuntime } from './local/runtime.ts';
import { canStartMembers, type Runtime, stoppedMembers } from './runtime.ts';
import { statefulSetRuntime } from './statefulset/runtime.ts';
import { staticPodLayout } from './static-pod.ts';
import { systemdLayout } from './systemd.ts';

const hostRuntime = (plan: Plan): Runtime =>
  (isFilesOnly(plan) ? filesOnlyRuntime : sshRuntime)(plan, hostLayoutFor(plan));

const runtimes: Readonly<Record<RunMode, (plan: Plan) => Runtime>> = {
  local: localRuntime,
  systemd: hostRuntime,
  'static-pod': hostRuntime,
  statefulset: statefulSetRuntime,
  external: externalRuntime,
};

export const runtimeFor = (plan: Plan): Runtime => runtimes[plan.cluster.run](plan);

const describeUnmanaged = ({ cluster }: Plan): string =>
  `Quorate does not start the members of ${cluster.name} (run: ${cluster.run})`;

/**
 * Returns the names and paths on the members' hosts.
 * @throws {@link WizardError} `usage` if the members do not run on hosts.
 */
export function hostLayoutFor(plan: Plan): HostLayout {
  const { name, run } = plan.cluster;
  if (run === 'systemd') return systemdLayout(plan);
  if (run === 'static-pod') return staticPodLayout(plan);
  const { driver } = runtimeFor(plan);
  throw canStartMembers(driver)
    ? usageError(`the members of ${name} run on this machine`, `${command('up')} starts them`)
    : usageError(describeUnmanaged(plan), driver.startHint);
}

/** Fails with `not-local` unless the members run on this machine. */
export function requireLocal(plan: Plan): void {
  const { driver } = runtimeFor(plan);
  if (driver.kind === 'local') return;
  if (driver.kind !== 'ssh') throw new WizardError('not-local', describeUnmanaged(plan), { hint: driver.startHint });
  const what = `the members run on their own hosts (run: ${plan.cluster.run}), not on this machine`;
  throw new WizardError('not-local', what, { hint: `${command('deploy')} installs and starts them` });
}

/**
 * Fails with a usage error if another tool runs the members.
 * @param action - Completes the message "Quorate can't …", such as `replace their CA`.
 */
export function requireOwnMembers({ cluster }: Plan, action: string): void {
  if (cluster.run !== 'external') return;
  throw usageError(
    `Quorate can't ${action}: another tool runs the members (run: external)`,
    `use that tool, then update the plan with ${command('adopt')}`,
  );
}

/** Loads the driver that changes the members. Of those that another tool runs, only kubeadm's have one. */
export async function openRollout(
  site: Session & { readonly plan: Plan },
  request: RolloutRequest,
): Promise<RolloutDriver> {
  const { plan } = site;
  const { run } = plan.cluster;
  if (run === 'local') return new (await import('./local/driver.ts')).LocalDriver(site, plan, request);
  if (run === 'systemd' || run === 'static-pod')
    return new (await import('./hosts/driver.ts')).HostDriver({ ...site, layout: hostLayoutFor(plan) }, request);
  const kubeadm = kubeadmOf(plan);
  assert(kubeadm, 'members that are not managed have no rollouts');
  return new (await import('./external/kubeadm-driver.ts')).KubeadmDriver(site, kubeadm.manifests, request);
}

/**
 * Whether all members are known to be stopped. They need no reload then, because they read new files when they start.
 */
export const isStopped = async (plan: Plan, dirState: DirState): Promise<boolean> =>
  (await stoppedMembers({ dir: dirState.dir, dirState, runtime: runtimeFor(plan) })).length === plan.members.length;

export { allowTunnels } from './hosts/allow-tunnels.ts';
