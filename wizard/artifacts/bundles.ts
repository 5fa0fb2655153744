import { updateKubeadmFiles } from '../dir/control-plane.ts';
import type { DirState } from '../dir/dir-state.ts';
import { runtimeFor } from '../members/runtime/runtimes.ts';
import type { Plan } from '../plan/plan.ts';
import { updateApplicationKits } from './application-kit.ts';

/**
 * Updates the files of DIR that are copies of its certificates and passwords. Call it with DIR's lock, after any of
 * them may have changed.
 */
export async function updateBundles(plan: Plan, dirState: DirState): Promise<void> {
  await updateKubeadmFiles(dirState);
  await updateApplicationKits(plan, dirState.dir);
  const { driver } = runtimeFor(plan);
  if (driver.kind === 'statefulset') await driver.updateSecret(dirState);
}
