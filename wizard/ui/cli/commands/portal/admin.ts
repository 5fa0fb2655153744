import { currentUsername } from '#pki';
import { adminLinkMinutes, createAdminLink } from '../../../../access/records/admin-links.ts';
import { hasPortal, synchronizeHistory, withPortalRecords } from '../../../../access/records/synchronize.ts';
import { portalUrl } from '../../../../plan/plan.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readPlan } from '../plan-file.ts';

export async function portalAdminCommand(context: Context): Promise<CommandResult> {
  const { terminal, dir, dirState } = context;
  const plan = await readPlan(context);
  if (plan.portal === undefined || !(await hasPortal(plan, dir)))
    throw usageError('the cluster has no portal yet', `${command('portal')} starts one`);
  await synchronizeHistory(plan, dirState);
  const token = await withPortalRecords(plan, dirState, (_records, store) =>
    createAdminLink(store, currentUsername(), context.now()),
  );
  const link = `${portalUrl(plan.portal)}/people/link#${token}`;
  return {
    json: () => ({ link }),
    text() {
      terminal.result(link);
      terminal.say(
        `the link works once, within ${adminLinkMinutes} minutes; anyone who has it can approve requests, so do not send it`,
      );
    },
  };
}
