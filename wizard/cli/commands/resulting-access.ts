// What commands that grant a role ask before, and print afterwards.

import { describeRole, type UserAccess } from '../../access/resulting.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { formatEndDate } from '../../plan/until.js';
import { quoteIfNeeded } from '../../util/format.js';
import type { Context } from '../command.js';
import { confirm, confirmChange } from '../prompts/ask.js';
import { noEndDate, parseUntilOption } from './until.js';

interface EndDateOptions {
  readonly until?: string | undefined;
  readonly yes?: boolean | undefined;
}

/**
 * The end date of a new role: `--until`, or else the one on which the user's access ends, if that is confirmed at a terminal.
 * @param present undefined if the store could not be read
 * @throws WizardError `usage`, `cancelled`
 */
export async function chooseEndDate(
  { terminal, now }: Context,
  { until, yes }: EndDateOptions,
  present: UserAccess | undefined,
): Promise<string | undefined> {
  if (until !== undefined) return parseUntilOption({ until }, now());
  const asks = terminal.interactive && yes !== true;
  if (present?.endedAt !== undefined) {
    const hint = `--until DATE sets one, and --until ${noEndDate} confirms that it has none`;
    terminal.warn(
      `the access of ${present.name} ended ${formatEndDate(present.endedAt)}, and this role has no end date; ${hint}`,
    );
    if (asks && !(await confirmChange('Grant it permanently?')))
      throw new WizardError('cancelled', 'cancelled: nothing was changed');
  }
  if (present?.proposedUntil === undefined) return undefined;
  const { name, proposedUntil } = present;
  const limit = `access of ${name} was granted until ${formatEndDate(proposedUntil)}`;
  if (asks) return (await confirm(`The ${limit}. End this role then too?`)) ? proposedUntil : undefined;
  terminal.warn(
    `the ${limit}, but this role has no end date; --until ${proposedUntil} sets it, and --until ${noEndDate} confirms that it has none`,
  );
  return undefined;
}

/** Prints each role with its permissions and its end date; nothing if the store could not be read. */
export function printAccess({ terminal }: Context, access: UserAccess | undefined): void {
  if (access === undefined) return;
  terminal.say(`roles of ${quoteIfNeeded(access.name)}:${access.roles.length === 0 ? ' (none)' : ''}`);
  for (const role of access.roles) terminal.say(`  ${describeRole(role)}`);
}

/** For a new user of the plan, whose name the store may have had already. */
export function warnOfKeptRoles({ terminal }: Context, access: UserAccess | undefined): void {
  const kept = access?.roles.flatMap(({ role, source }) => (source === 'store' ? role : [])) ?? [];
  if (access === undefined || kept.length === 0) return;
  const roles = `${kept.length === 1 ? 'role' : 'roles'} ${kept.map(quoteIfNeeded).join(', ')}`;
  terminal.warn(`the store already had a user ${access.name}, who keeps the ${roles}`);
  terminal.hint(`if that is not intended: ${command('user revoke', access.name, ...kept)}`);
}
