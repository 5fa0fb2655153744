import { resolve } from 'node:path';
import { readKitPortal } from '../../../../portal/client/renew.ts';
import { requestRole } from '../../../../portal/client/request-role.ts';
import { command, withoutCaller } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { formatGrantExpiry, parseUntilOption } from '../until.ts';

/** Runs `quorate user request KIT --role ROLE`. */
export async function requestRoleCommand(
  { terminal, signal, now }: Context,
  given: Options<'user request'>,
): Promise<CommandResult> {
  const folder = resolve(given.name);
  const [role, ...more] = given.role ?? [];
  const { reason = '' } = given;
  if (
    role === undefined ||
    more.length > 0 ||
    reason.trim() === '' ||
    (given.out ?? given.key ?? given.keyType) !== undefined
  )
    throw usageError(
      'a request for a role takes one --role, a --reason, and optionally --until',
      "quorate user request KIT-FOLDER --role ROLE --reason 'what you need it for'",
    );
  const portal = await readKitPortal(folder);
  if (portal === undefined)
    throw usageError(
      `${folder} is not a client kit from a portal`,
      'give the folder that quorate join or the portal created; without such a kit, ask the administrator for the role',
    );
  const sent = await requestRole(
    folder,
    portal,
    { role, reason, until: parseUntilOption(given, { now }) ?? '' },
    signal,
  );
  return {
    json: () => sent,
    text() {
      const until = sent.until === undefined ? '' : ` ${formatGrantExpiry(sent.until)}`;
      terminal.done(`requested the role ${quoteIfNeeded(sent.role)} for ${quoteIfNeeded(sent.name)}${until}`);
      const contact = sent.contact === undefined ? '' : ` (${quoteIfNeeded(sent.contact)})`;
      terminal.say(`once an administrator${contact} has approved it, your kit has the role; it needs no renewal`);
      terminal.next(
        'to see the decision',
        withoutCaller(() => command('user renew', terminal.path(folder))),
      );
    },
  };
}
