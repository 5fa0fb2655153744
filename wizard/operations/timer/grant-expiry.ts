import { isPortalRunning } from '../../access/records/synchronize.js';
import { engineFor } from '../../engine/engines.js';
import { command } from '../../errors/hints.js';
import { hasHostUpkeep } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';
import { hasTimer } from './timer.js';

/**
 * Tells the user what will revoke a role at its end date, or warns if nothing will. Neither engine has grants that
 * expire, so the portal or upkeep has to do it.
 */
export async function explainGrantExpiry(workspace: Workspace): Promise<void> {
  const { plan, report, dir } = workspace;
  if (!engineFor(plan).closesRevokedConnections)
    report.say('watches that are open at the end date continue until their connection closes, or the members restart');
  const fallback = hasHostUpkeep(plan) ? "the hosts' upkeep does within an hour" : 'the next quorate upkeep does';
  if (plan.portal !== undefined && (await isPortalRunning(plan, workspace)))
    report.say(`at the end date the portal revokes the role; if it is not running, ${fallback}`);
  else if (hasHostUpkeep(plan)) report.say("the hosts' upkeep revokes the role within an hour after the end date");
  else if (await hasTimer(plan, dir))
    report.say('the upkeep timer revokes the role on its first run after the end date');
  else if (plan.portal !== undefined)
    report.warn(
      `the portal does not respond, and nothing else revokes the role at its end date: start it, or run ${command('upkeep --install')}`,
    );
  else
    report.warn(
      `only quorate upkeep or the portal revokes a role at its end date, and neither is set up: ${command('upkeep --install')}`,
    );
}
