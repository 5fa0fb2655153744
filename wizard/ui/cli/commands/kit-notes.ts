import { approvedUsers } from '../../../access/history/log.ts';
import { readPortalUsers } from '../../../access/records/synchronize.ts';
import type { DirState } from '../../../dir/dir-state.ts';
import { invitedUsersOf, type Plan } from '../../../plan/plan.ts';
import { formatNames } from '../../../util/format.ts';

// What users have to do when their client kits have changed.

export const namesOf = (items: readonly { readonly name: string }[]): string[] => items.map(({ name }) => name);

/** A label followed by names; nothing if there are no names. */
export const labelledNamesLine = (text: string, names: readonly string[]): string[] =>
  names.length === 0 ? [] : [`${text}: ${formatNames(names)}`];

export const sendKitsHint = (users: readonly { readonly name: string }[]): string[] =>
  labelledNamesLine('send the new client kits in users/ to', namesOf(users));

/**
 * Lists the portal users who have to renew their kits.
 * @param change - What the renewal fetches, as the message names it, such as "the new CA".
 */
export async function kitRenewalHints(plan: Plan, dirState: DirState, change: string): Promise<string[]> {
  if (plan.portal === undefined) return [];
  const renew = `renew their kits, which fetches ${change} (quorate user renew . in the folder of the kit)`;
  const { history, invitations, latest } = await readPortalUsers(plan, dirState);
  const joined = new Set([
    ...namesOf(latest),
    ...history.flatMap(({ kind, user }) => (kind === 'device-added' ? [user] : [])),
  ]);
  const invited = namesOf(invitedUsersOf(plan)).filter((name) => invitations === undefined || joined.has(name));
  const approved = [...approvedUsers(history).keys()];
  return [
    ...labelledNamesLine(`invited users have to ${renew}`, invited),
    ...labelledNamesLine(`approved users have to ${renew}`, approved),
    ...(plan.portal.signIn === undefined ? [] : [`single sign-on users have to ${renew}`]),
  ];
}
