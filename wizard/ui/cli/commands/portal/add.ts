import { noEdit, previewPlanEdit } from '../../../../dir/plan-draft.ts';
import { reopenWorkspace } from '../../../../members/workspace.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { addPortal, portalEdit } from '../../../../portal/placement.ts';
import { type ExitCode, exitCodes } from '../../../../util/errors/errors.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { withSteps } from '../inner-steps.ts';

/** The portal's settings as `addPortalGuarded` would leave them. */
export async function previewPortal(context: Context, { host }: Options<'portal'>): Promise<Plan['portal']> {
  return (await previewPlanEdit(context, await portalEdit(await reopenWorkspace(context), { host }))).portal;
}

/**
 * Writes the portal's files, and returns the plan. Adding the portal or changing its host edits the plan, so an
 * outdated copy of DIR is refused. A portal that only starts again skips that check, because it has to start unattended,
 * and while the hosts are down.
 */
export async function addPortalGuarded(context: Context, given: Options<'portal'>): Promise<Plan> {
  const placement = { host: given.host };
  if ((await portalEdit(await reopenWorkspace(context), placement)) === noEdit) return addPortal(context, placement);
  const add = async (inner: Context): Promise<ExitCode> => {
    await addPortal(inner, placement);
    return exitCodes.done;
  };
  // With `hosts`, nothing is uploaded afterwards.
  await withSteps(context, { name: 'portal', changesDir: true, hosts: 'check' }, add);
  return (await reopenWorkspace(context)).plan;
}
