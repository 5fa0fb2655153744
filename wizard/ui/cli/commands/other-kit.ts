// `kv` follows the client kit that the shell has loaded, and other commands follow DIR. If these are different
// clusters, a note says which one is used.

import { join } from 'node:path';
import { readText } from '#pki';
import { planFile } from '../../../dir/layout.ts';
import { openPlanText } from '../../../plan/parse.ts';
import { clientUrl, type Plan } from '../../../plan/plan.ts';
import type { Context } from '../command.ts';

export function noteOtherKit({ environment, terminal, dir }: Context, plan: Plan, used: 'kit' | 'dir'): void {
  const endpoints = environment.ETCDCTL_ENDPOINTS;
  if (!endpoints || plan.members.some((member) => endpoints.split(',').includes(clientUrl(member)))) return;
  const ofKit = `ETCDCTL_ENDPOINTS (${endpoints})`;
  const ofDir = `the plan of ${plan.cluster.name} in ${terminal.path(dir)}`;
  terminal.sayOnce(used === 'kit' ? `note: using ${ofKit}, not ${ofDir}` : `note: using ${ofDir}, not ${ofKit}`);
}

/**
 * Prints a note if the shell's kit is used although DIR has a plan for another cluster. A missing or invalid plan is
 * ignored, because DIR is not used.
 */
export async function noteUnusedPlan(context: Context): Promise<void> {
  const path = join(context.dir, planFile);
  const plan = await readText(path)
    .then((text) => openPlanText(text, path).plan)
    .catch(() => undefined);
  if (plan !== undefined) noteOtherKit(context, plan, 'kit');
}
