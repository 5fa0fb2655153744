import { newPasswordOf } from '../../../../access/difference.ts';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import { changePassword } from '../../../../operations/users/change-password.ts';
import { applicationUsersOf } from '../../../../plan/applications.ts';
import { quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { readPasswordFromStdin } from '../../given-password.ts';
import type { CommandResult } from '../../result.ts';
import { requireConfirmation } from '../confirm.ts';
import { readWorkspace } from '../plan-file.ts';

export async function userPasswdCommand(context: Context, given: Options<'user passwd'>): Promise<CommandResult> {
  const { terminal } = context;
  const { name } = given;
  const who = quoteIfNeeded(name);
  const workspace = await readWorkspace(context);
  const application = applicationUsersOf(workspace.plan).find((user) => user.name === name);
  if (application?.application === 'patroni')
    terminal.warn(
      'Patroni demotes its primary when its password is rejected: run "patronictl pause" first, and "patronictl resume" once every node has the new one',
    );
  const chosen = given.passwordStdin === true ? await readPasswordFromStdin(context, who) : undefined;
  if (terminal.interactive && chosen === undefined)
    await requireConfirmation(context, given, `Generate a new password for ${who}? The old one stops working.`);

  terminal.holdMessages();
  const { password, file, verifications } = await changePassword(workspace, name, chosen);
  const shown = chosen === undefined && file === undefined ? password : undefined;
  const place = file === undefined ? 'not stored, as the user has no client kit' : `in ${terminal.path(file)}`;
  terminal.say(`it is ${place}`);
  terminal.say('clients that have the old password fail until they get the new one');
  if (!workspace.engine.closesRevokedConnections)
    terminal.say('watches that were opened with the old password continue until the members restart');
  return {
    json: () => ({
      name,
      file,
      password: shown,
      difference: [newPasswordOf(name)],
      verifications: verificationsJson(verifications),
    }),
    text() {
      if (shown !== undefined) terminal.result(shown);
    },
    summary: { headline: `set the password of ${who}`, verifications },
  };
}
