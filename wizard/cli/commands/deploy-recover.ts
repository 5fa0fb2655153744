import { command } from '../../errors/hints.js';
import {
  findRevokedUsersAndMembers,
  recoverRevocationsFromCrl,
  recoverRevocationsFromHosts,
} from '../../operations/deploy/recover.js';
import { type Plan, rootUserAndRole } from '../../plan/plan.js';
import { pluralize } from '../../text/shown.js';
import { openWorkspace } from '../../workspace/workspace.js';
import type { Context } from './command.js';
import { requireConfirmation } from './confirm.js';
import { type Options, resolveOptionalPath } from './options.js';

/** `quorate deploy --recover`. It deploys nothing: the plan may have users and members that the lost copy had removed. */
export async function deployRecoverCommand(context: Context, given: Options<'deploy'>, plan: Plan): Promise<void> {
  const { terminal, dir } = context;
  await requireConfirmation(context, given, `Continue from ${dir}? Other copies of it will be refused from now on.`);
  const options = openWorkspace(context, plan);
  const list = resolveOptionalPath(given.crl);
  const { imported, failures } = await (list === undefined
    ? recoverRevocationsFromHosts(options)
    : recoverRevocationsFromCrl(list, options));
  const { users, members } = await findRevokedUsersAndMembers({ plan, dir });
  if (given.json === true) terminal.json({ imported, revokedUsers: users, revokedMembers: members });
  terminal.say(`imported ${pluralize(imported.length, 'revocation')}; no member was changed`);
  for (const { message } of failures) terminal.warn(`${message}; repeat this command when that host is back`);
  const renewed = [...members, ...users.filter((name) => name === rootUserAndRole)];
  if (renewed.length > 0)
    terminal.say(`first replace these revoked certificates: ${command('cert renew', ...renewed)}`);
  for (const name of users.filter((each) => each !== rootUserAndRole))
    terminal.say(`the certificate of ${name} is revoked; if the user was removed: ${command('user remove', name)}`);
  terminal.say(`update the plan where ${command('member list')} and ${command('access plan')} show differences`);
  terminal.say(`then: ${command(list === undefined ? 'deploy' : 'deploy --script FOLDER')}`);
}
