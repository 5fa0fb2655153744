import { computePendingSteps } from '../../artifacts/apply.js';
import { WizardError } from '../../errors/errors.js';
import type { Workspace } from '../../workspace.js';
import { type DeployOptions, deploy } from './deploy.js';

/**
 * Plans the rollout before DIR's files are written, so that a host that is refused leaves DIR as it was. Without pending
 * files, the rollout's own checks are early enough.
 * @throws like `deploy`
 */
export async function checkHostsFirst(workspace: Workspace, { review: _, ...options }: DeployOptions): Promise<void> {
  const { plan, dir, now, runtime } = workspace;
  // A takeover has its own checks, which need the new certificates.
  if ((await runtime.driver.foreignMembers(dir)).length > 0) return;
  if ((await computePendingSteps(plan, dir, now())).length === 0) return;
  try {
    await deploy(workspace, { ...options, dryRun: true });
  } catch (error) {
    // Removed users have to be revoked even while SSH fails.
    const isUnreachable = error instanceof WizardError && error.code === 'host-failed';
    if (!isUnreachable || !(await runtime.driver.isDeployed(dir))) throw error;
  }
}
