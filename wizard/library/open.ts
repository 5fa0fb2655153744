import type { Cluster, OpenClusterOptions } from './types.js';

/**
 * Opens the cluster in a folder. Nothing is started or changed, apart from the plan file, until `apply` is called.
 * @throws WizardError `plan-missing`, `plan-refused`
 */
export async function openCluster(options: OpenClusterOptions): Promise<Cluster> {
  // Programs that only issue certificates or connect do not load the operations.
  return (await import('./cluster.js')).createCluster(options);
}
