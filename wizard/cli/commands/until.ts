import { engineFor } from '../../engine/engines.js';
import { command } from '../../errors/hints.js';
import { usageError } from '../../errors/usage.js';
import { hasTimer } from '../../operations/upkeep/timer.js';
import { hasHostUpkeep, type Plan } from '../../plan/plan.js';
import { expiryRule, formatEndDate, parseDuration, parseExpiry } from '../../plan/until.js';
import type { Context } from './command.js';
import type { Options } from './options.js';

/** The value of `--until` for a permanent role. */
export const noEndDate = 'never';

/** Converts `--until`, a date or a duration, to the plan's format. @throws WizardError `usage` */
export function parseUntilOption({ until }: Pick<Options<'user grant'>, 'until'>, now: Date): string | undefined {
  if (until === undefined || until === noEndDate) return undefined;
  const duration = parseDuration(until);
  const date = Number.isNaN(duration) ? until : new Date(now.getTime() + duration).toISOString().replace(/\.\d+/, '');
  const finding = expiryRule(date);
  if (finding !== undefined) throw usageError(`--until: ${finding.what}`, `${finding.hint}, 8h, 30d`);
  if (parseExpiry(date) <= now.getTime())
    throw usageError(`--until ${until} is in the past`, `${command('user revoke')} ends a role now`);
  return date;
}

export const formatGrantExpiry = (until: string): string => `until ${formatEndDate(until)}`;

/** Neither engine has grants that expire, so something has to run at that time. */
export async function explainGrantExpiry({ terminal, dir }: Context, plan: Plan): Promise<void> {
  if (!engineFor(plan).closesRevokedConnections)
    terminal.say(
      'watches that are open at the end date continue until their connection closes, or the members restart',
    );
  const fallback = hasHostUpkeep(plan) ? "the hosts' upkeep does within an hour" : 'the next quorate upkeep does';
  if (plan.portal !== undefined)
    terminal.say(`at the end date the portal revokes the role; if it is not running, ${fallback}`);
  else if (hasHostUpkeep(plan)) terminal.say("the hosts' upkeep revokes the role within an hour after the end date");
  else if (await hasTimer(plan, dir))
    terminal.say('the upkeep timer revokes the role on its first run after the end date');
  else
    terminal.warn(
      `only quorate upkeep or the portal revokes a role at its end date, and neither is set up: ${command('upkeep --install')}`,
    );
}
