import { prepareRestart } from '../../../access/restarts/close.ts';
import { minorOf } from '../../../members/engine/etcd-upgrades.ts';
import { describePreparations } from '../../../members/rollout/describe.ts';
import type { MinorChange } from '../../../members/runtime/driver.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { selectMembersByName } from '../../../operations/deploy/deploy.ts';
import { orderForRestart, restartInTurn } from '../../../operations/members/restart.ts';
import type { Member } from '../../../plan/plan.ts';
import { exitCodes, WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { formatNames } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { confirm, confirmChange } from '../prompts/ask.ts';
import type { CommandResult } from '../result.ts';
import { refuseOnHost } from './on-host.ts';
import { readWorkspace } from './plan-file.ts';

export async function restartCommand(context: Context, given: Options<'restart'>): Promise<CommandResult> {
  const { dirState } = context;
  await refuseOnHost(context);
  const workspace = await readWorkspace(context);
  const members = selectMembersByName(workspace.plan, given.members ?? []);
  const recordRestart = await prepareRestart(workspace);
  const manager = await workspace.runtime.driver.manager(dirState);
  if (manager !== 'local' && manager !== 'ssh') return describeManualSteps(context, workspace, members);
  const restarted = await restartInTurn(workspace, members, (change) => reviewMinorChange(context, given, change));
  await recordRestart(restarted);
  const state = restarted.length === 1 ? 'it is healthy' : 'they are healthy';
  return {
    json: () => ({ restarted, left: [] }),
    summary: { headline: `restarted ${formatNames(restarted)}; ${state}` },
  };
}

/**
 * Asks before a change of etcd's minor version. An older etcd in PATH may be an accident, so the question about a
 * downgrade defaults to no, and a script needs `--yes` for one that converts the data.
 */
async function reviewMinorChange({ terminal }: Context, given: Options<'restart'>, change: MinorChange): Promise<void> {
  const { from, to, convertsData } = change;
  terminal.say(`this restart changes etcd from ${from} to the installed ${to}. First: ${describePreparations(change)}`);
  if (given.yes === true) return;
  if (terminal.interactive) {
    const isDowngrade = Number(minorOf(to)) < Number(minorOf(from));
    if (await (isDowngrade ? confirmChange : confirm)('Continue?')) return;
    throw new WizardError('cancelled', 'no member was restarted');
  }
  if (!convertsData) return;
  throw new WizardError('usage', `the installed etcd ${to} is older than the members' ${from}`, {
    hint: `install etcd ${from} in its place; or, to go back with all data: ${command('restart --yes')}`,
  });
}

async function describeManualSteps(
  { terminal }: Context,
  workspace: Workspace,
  members: readonly Member[],
): Promise<CommandResult> {
  const { plan, runtime } = workspace;
  terminal.holdMessages();
  const ordered = await orderForRestart(workspace, members);
  const left = ordered.map((member) => ({ member: member.name, ...runtime.texts.manualRestart(member) }));
  const headline = `Quorate does not control the members of ${plan.cluster.name}, so nothing was restarted`;
  const steps = left.flatMap(({ member, text, shell }) => [
    ...(shell === undefined ? [`${text}`] : [`${text}:`, `  ${shell}`]),
    `wait until ${command('status')} shows that ${member} is healthy`,
  ]);
  return {
    json: () => ({ restarted: [], left }),
    summary: { headline, isDone: false },
    afterwards: () => terminal.checklist('Restart them in this order', steps),
    exitCode: exitCodes.pending,
  };
}
