import type { ExecutionContext } from 'ava';
import type { TestCluster } from '../../support/local-cluster.js';
import { quorate } from '../../support/quorate.js';
import { recordPlan } from '../../support/record.js';

/**
 * Runs a command that has to succeed with the bin of an earlier release. Those reject a plan with a `revision`, and
 * keep no record, so the field is deleted first, and the plan that the command leaves counts as applied.
 */
export async function runReleased(
  t: ExecutionContext,
  cluster: TestCluster,
  bin: string,
  ...args: readonly string[]
): Promise<void> {
  cluster.writePlan((text) => text.replace(/^revision: \d+\n/m, ''));
  const { code, stderr } = await quorate([...args, '--dir', cluster.dir], '', {}, bin);
  t.is(code, 0, `${args.join(' ')}: ${stderr}`);
  await recordPlan(cluster.dir);
}
