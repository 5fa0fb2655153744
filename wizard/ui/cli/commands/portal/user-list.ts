// Reads the file of `invite --from` and `user add --from`.

import { resolve } from 'node:path';
import { readRoster } from '../../../../access/records/roster.ts';
import { reopenWorkspace } from '../../../../members/workspace.ts';
import type { Invitee } from '../../../../operations/users/invitees.ts';
import { rootUserAndRole, usersOf } from '../../../../plan/plan.ts';
import { parseDuration } from '../../../../plan/until.ts';
import { readInvitees } from '../../../../portal/invitees-csv.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { requirePlanFile } from '../plan-file.ts';
import { parsePrefixOptions } from '../role/permissions.ts';
import { noEndDate, parseUntilOption } from '../until.ts';

/** Returns the rows. `--role` and `--until` fill their empty cells. */
export async function readUserList(
  context: Context,
  given: Pick<Options<'invite'>, 'role' | 'until' | 'read' | 'write' | 'readwrite'>,
  file: string,
): Promise<readonly Invitee[]> {
  const now = context.now();
  const until = parseUntilOption(given, context);
  if (parsePrefixOptions(context, given).length > 0)
    throw usageError(
      'the users of a file need existing roles',
      `create one with ${command('role add')}, and add --role`,
    );
  await requirePlanFile(context);
  const { plan } = await reopenWorkspace(context);
  const rows = await readInvitees(resolve(file), {
    defaults: { roles: given.role ?? [], until, isDuration: parseDuration(given.until ?? '') > 0 },
    knownRoles: [rootUserAndRole, ...plan.access.roles.map((role) => role.name)],
    knownUsers: usersOf(plan).map((user) => user.name),
    formerUsers: (await readRoster(plan, context.dirState, now)).removed.map((user) => user.name),
    now,
    warn: (text) => context.terminal.warn(text),
  });
  return rows.map((each) => ({ ...each, isPermanent: given.until === noEndDate && each.until === undefined }));
}
