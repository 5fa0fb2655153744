import { shellArgument } from '#templates';
import { recoverFromHosts, recoverFromList, revokedInPlan } from '../../operations/deploy/recover.js';
import { type Plan, root } from '../../plan/plan.js';
import { counted } from '../../shown.js';
import { openWorkspace } from '../../workspace/workspace.js';
import type { Context } from './command.js';
import { confirmed } from './confirm.js';
import { type Options, pathOf } from './options.js';

/** `quorate deploy --recover`. It deploys nothing: the plan may have users and members that the lost copy had removed. */
export async function recover(context: Context, given: Options, plan: Plan): Promise<void> {
  const { terminal, dir, flag } = context;
  await confirmed(context, given, `Continue from ${dir}? Other copies of it will be refused from now on.`);
  const options = openWorkspace(context, plan);
  const list = pathOf(given.crl);
  const { imported, failures } = await (list === undefined
    ? recoverFromHosts(options)
    : recoverFromList(list, options));
  const { users, members } = await revokedInPlan({ plan, dir });
  if (given.json === true) terminal.json({ imported, revokedUsers: users, revokedMembers: members });
  terminal.say(`imported ${counted(imported.length, 'revocation')}; no member was changed`);
  for (const { message } of failures) terminal.warn(`${message}; repeat this command when that host is back`);
  const renewed = [...members, ...users.filter((name) => name === root)];
  if (renewed.length > 0)
    terminal.say(`first replace these revoked certificates: quorate cert renew ${renewed.join(' ')}${flag}`);
  for (const name of users.filter((each) => each !== root))
    terminal.say(
      `the certificate of ${name} is revoked; if the user was removed: quorate user remove ${shellArgument(name)}${flag}`,
    );
  terminal.say(`update the plan where quorate member list${flag} and quorate access plan${flag} show differences`);
  terminal.say(`then: quorate deploy${list === undefined ? '' : ' --script FOLDER'}${flag}`);
}
