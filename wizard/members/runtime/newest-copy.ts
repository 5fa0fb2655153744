// Keeps an outdated copy of DIR from changing the cluster.

import { isFilesOnly, type Plan } from '../../plan/plan.ts';
import { isDeployed } from './hosts/deployed.ts';
import { rejectIfCopyIsRunning } from './local/copies.ts';
import type { GuardOptions } from './runtime.ts';
import { hostLayoutFor } from './runtimes.ts';

/** Hosts that were set up by scripts or by hand may have no SSH, so only a deployment tries those. */
const mayLogIn = async (plan: Plan, { dirState, hosts }: GuardOptions): Promise<boolean> =>
  hosts === 'deploy' || (hosts !== 'none' && !isFilesOnly(plan) && (await isDeployed(dirState)));

/**
 * Runs a command that can change the cluster, unless DIR is an outdated copy.
 * @throws {@link WizardError} `stale-dir` if DIR is outdated, or `host-unfit` if the hosts trust another CA.
 */
export async function withNewestCopy<Result>(
  plan: Plan,
  options: GuardOptions,
  run: () => Promise<Result>,
): Promise<Result> {
  switch (plan.cluster.run) {
    case 'local':
      await rejectIfCopyIsRunning(plan, options.dir);
      return run();
    case 'systemd':
    case 'static-pod': {
      if (!(await mayLogIn(plan, options))) return run();
      const { withHostsChecked } = await import('./hosts/generations.ts');
      return withHostsChecked({ ...options, plan, layout: hostLayoutFor(plan) }, run);
    }
    case 'statefulset':
      if (options.hosts !== 'none') await (await import('./statefulset/guard.ts')).checkInstallation(plan, options);
      return run();
    case 'external':
      return run();
  }
}
