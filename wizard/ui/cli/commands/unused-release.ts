import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { kubeadmOf, type Plan } from '../../../plan/plan.ts';
import { usageError } from '../../../util/errors/usage.ts';
import type { releaseOptions } from '../command.ts';
import type { OptionValues } from '../option-types.ts';

/**
 * Refuses the options that choose a release, unless the command would install one over SSH.
 * @throws {@link WizardError} `usage`
 */
export function refuseUnusedRelease(plan: Plan, given: OptionValues<keyof typeof releaseOptions>): void {
  const option = (['etcd', 'program', 'node'] as const).find((name) => given[name] !== undefined);
  if (option === undefined || runtimeFor(plan).driver.kind === 'ssh' || kubeadmOf(plan) !== undefined) return;
  throw usageError(`--${option} has no effect: it is for members that Quorate installs over SSH`, 'omit it');
}
