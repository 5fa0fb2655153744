// Checks that other machines can reach the cluster before an invitation is created.

import { withPendingEdits } from '../../../../dir/plan-store.ts';
import { reopenWorkspace } from '../../../../members/workspace.ts';
import type { Invitee } from '../../../../operations/users/invitees.ts';
import { isLoopback } from '../../../../plan/address.ts';
import { planInvitations } from '../../../../portal/invite.ts';
import { command } from '../../../../util/errors/hints.ts';
import { detectHostAddress } from '../../../../util/host-address.ts';
import type { Context } from '../../command.ts';
import { runsLocally } from '../../prompts/offers.ts';
import { printResult } from '../../result.ts';

/**
 * Makes the members and the portal listen at this address. The user has agreed only to that, so if other changes are
 * pending, `apply` lists them and asks.
 */
async function listenAt(context: Context, listen: string): Promise<void> {
  const { applyChanges, listApplicableChanges } = await import('../../../../operations/apply/apply.ts');
  const { readApplyTarget } = await import('../apply-edits.ts');
  const { changes } = await listApplicableChanges(await reopenWorkspace(await withPendingEdits(context)));
  if (changes.some(({ kind }) => kind !== 'portal')) {
    await printResult(context.terminal, {}, await (await import('../apply.ts')).applyCommand(context, { listen }));
    return;
  }
  const { workspace, savedText } = await readApplyTarget(context, { listen });
  await applyChanges(workspace, await listApplicableChanges(workspace, { savedText }));
  context.terminal.done(`the members and the portal listen at ${listen}`);
}

interface ReachOptions {
  readonly isGuided: boolean;
  readonly isList: boolean;
}

/** Reports if an invitation would work only on this machine. In a guided run, offers to listen on a network address. */
export async function checkReach(
  context: Context,
  invitees: readonly Invitee[],
  { isGuided, isList }: ReachOptions,
): Promise<void> {
  const { terminal } = context;
  const workspace = await reopenWorkspace(context);
  const { plan } = workspace;
  const isPrivate = plan.members.every(({ host }) => isLoopback(host));
  if (!isPrivate && !isLoopback(plan.portal?.host ?? '')) return;
  const address = detectHostAddress();
  const problem = `other machines can't reach the ${isPrivate ? 'cluster' : 'portal'}, so an invitation works on this machine only`;
  const mayListen = isPrivate && runsLocally(plan);
  const offers = isGuided && mayListen && address !== undefined;
  // Validate the invitations first, so that the cluster is not changed for an invitation that is then rejected.
  if (offers) await planInvitations(workspace, invitees, isList);
  terminal.say(problem);
  if (offers && (await context.confirm(`Restart it to listen at ${address} too, with a portal for invitations?`)))
    return listenAt(context, address);
  const field = isPrivate ? 'members[*].host' : 'portal.host';
  const words = mayListen ? ['--listen', address ?? 'ADDRESS'] : ['--set', `${field}=ADDRESS`];
  terminal.say(`to change that: ${command('apply', ...words)}`);
}
