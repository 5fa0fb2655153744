// Reads the file of `invite --from` and `user add --from`.

import { resolve } from 'node:path';
import { readRoster } from '../../../../access/records/roster.js';
import { reopenWorkspace } from '../../../../members/workspace.js';
import type { Invitee } from '../../../../operations/users/invitees.js';
import { rootUserAndRole, usersOf } from '../../../../plan/plan.js';
import { parseDuration } from '../../../../plan/until.js';
import { readInvitees } from '../../../../portal/invitees-csv.js';
import { command } from '../../../../util/errors/hints.js';
import { usageError } from '../../../../util/errors/usage.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { requirePlanFile } from '../plan-file.js';
import { parsePrefixOptions } from '../role/permissions.js';
import { noEndDate, parseUntilOption } from '../until.js';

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
    formerUsers: (await readRoster(plan, context.dir, now)).removed.map((user) => user.name),
    now,
    warn: (text) => context.terminal.warn(text),
  });
  return rows.map((each) => ({ ...each, isPermanent: given.until === noEndDate && each.until === undefined }));
}
