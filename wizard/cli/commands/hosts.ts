import { exitCodes, WizardError } from '../../errors.js';
import { removeFromHosts } from '../../operations/deploy/remove.js';
import type { Plan } from '../../plan/plan.js';
import { awaitingDeploy, isDeployed } from '../../runtime/hosts/deployed.js';
import { hostDataFolder } from '../../runtime/member-settings.js';
import { confirm } from '../questions/ask.js';
import type { Context, Given } from './command.js';
import { findPlan } from './plan-file.js';

/**
 * After a command that changed members' files: brings them to hosts that `quorate deploy` has set up. At a terminal it asks first; without
 * one, `--yes` agrees.
 * @returns whether they are there now
 */
export async function bringToHosts(context: Context, given: Given): Promise<boolean> {
  const { terminal, dir, flag } = context;
  const plan = await findPlan(context);
  const members = plan === undefined ? [] : await awaitingDeploy(plan, dir);
  if (members.length === 0) return false;
  const names = members.map(({ name }) => name).join(', ');
  const question = `Bring the changes to the hosts of ${names} now?`;
  const wanted = given.yes === true || (terminal.interactive && (await confirm(question)));
  const ended = wanted
    ? await context.run(['deploy', '--yes', '--keep-access', ...members.map(({ name }) => name)])
    : undefined;
  if (ended === exitCodes.done) return true;
  terminal.say(`${names}: the changes are not on the hosts yet: quorate deploy${flag}`);
  return false;
}

/** Takes a member that was removed away from its host, if `quorate deploy` brought it there. Its data stays. */
export async function clearHost({ terminal, dir, signal }: Context, plan: Plan, name: string): Promise<void> {
  const members = plan.members.filter((member) => member.name === name);
  if (members.length === 0 || !(await isDeployed(plan, dir))) return;
  try {
    await removeFromHosts({
      ...{ plan, dir, members, signal, mayAsk: false },
      agree: async () => {},
      agreeToLoseData: async () => false,
    });
    terminal.say(`stopped ${name} on its host; its data is still in ${hostDataFolder(plan.cluster.engine)} there`);
  } catch (error) {
    if (!(error instanceof WizardError && ['host-failed', 'host-unfit'].includes(error.code))) throw error;
    terminal.say(`the host of ${name} can't be cleared: ${error.message}`);
  }
}
