// Carries withdrawn access from a discarded copy of DIR over to the plan of the copy that is kept. Otherwise the next
// apply would give it back.

import { byName } from '../../access/desired/facts.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { type HistorySummary, summarizeHistory, unloggedUser } from '../../access/history/log.ts';
import { onDisk } from '../../dir/dir-state.ts';
import type { PlanEdit } from '../../dir/plan-draft.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import { editPlan } from '../../dir/plan-write.ts';
import type { Session } from '../../dir/session.ts';
import {
  coversPermissions,
  type EffectivePermissions,
  fromPlanPermission,
  intersectPermissions,
  toEffectivePermissions,
  unionPermissions,
} from '../../members/client/permissions.ts';
import { withGrants, withPermissions } from '../../plan/edit-text.ts';
import type { PlanPermission } from '../../plan/permissions.ts';
import type { Plan } from '../../plan/plan.ts';
import { endsBefore, grantExpiry, isSameEnd } from '../../plan/until.ts';
import { quoteIfNeeded } from '../../util/format.ts';

interface Withdrawal {
  readonly subject: string;
  readonly edit: (text: string) => string;
}

function findInUsers(kept: Plan, discarded: Plan, log: HistorySummary): Withdrawal[] {
  const others = byName(discarded.access.users);
  return kept.access.users.flatMap((user) => {
    const other = others.get(user.name) ?? { ...user, roles: [] };
    const { open, ended } = log.users.get(user.name) ?? unloggedUser;
    const roles = user.roles.filter((role) => other.roles.includes(role) || !ended.has(role));
    const isShortened = (role: string): boolean => {
      const end = grantExpiry(other, role);
      const isLatest = ended.has(role) || open.some((grant) => grant.role === role && isSameEnd(grant.until, end));
      return endsBefore(end, grantExpiry(user, role)) && isLatest;
    };
    if (roles.length === user.roles.length && !roles.some(isShortened)) return [];
    const dates = roles.flatMap((role) => {
      const date = grantExpiry(isShortened(role) ? other : user, role);
      return date === undefined ? [] : [[role, date] as const];
    });
    const grants = { name: user.name, roles, until: Object.fromEntries(dates) };
    return { subject: `user ${quoteIfNeeded(user.name)}`, edit: (text) => withGrants(text, grants) };
  });
}

const effectOf = (permissions: readonly PlanPermission[]): EffectivePermissions =>
  toEffectivePermissions(permissions.map(fromPlanPermission));

/** Each permission is decided on its own, because both copies may have changed the role. */
function findInRoles(kept: Plan, discarded: Plan, log: HistorySummary): Withdrawal[] {
  const others = byName(discarded.access.roles);
  return kept.access.roles.flatMap((role) => {
    const other = others.get(role.name);
    const latest = log.roles.get(role.name)?.permissions;
    if (other === undefined || latest === undefined) return [];
    const inBoth = intersectPermissions(effectOf(role.permissions), effectOf(other.permissions));
    const stays = (each: PlanPermission): boolean =>
      coversPermissions(unionPermissions(inBoth, latest), effectOf([each]));
    if (role.permissions.every(stays)) return [];
    const left = role.permissions.filter(stays);
    const narrower = other.permissions.filter(
      (each) => stays(each) && !coversPermissions(effectOf(left), effectOf([each])),
    );
    const reduced = { ...role, permissions: [...left, ...narrower] };
    return { subject: `role ${quoteIfNeeded(role.name)}`, edit: (text) => withPermissions(text, reduced) };
  });
}

/**
 * Takes from `target` the roles, permissions and time that `source` has withdrawn. The plans alone can't tell that from
 * a grant that only `target` has, so the latest event in their two histories decides.
 * @returns The users and roles whose entries were changed.
 */
export async function mergeWithdrawals({ now }: Session, source: string, target: string): Promise<readonly string[]> {
  // A pull also repairs a DIR whose files are damaged.
  const discarded = await readAppliedPlan(onDisk(source)).catch(() => undefined);
  const events = await openHistoryFile(source)
    .read()
    .catch(() => []);
  const kept = await readAppliedPlan(onDisk(target));
  if (discarded === undefined || kept === undefined) return [];
  const log = summarizeHistory(await openHistoryFile(target).merge(events));
  const found = [...findInUsers(kept, discarded, log), ...findInRoles(kept, discarded, log)];
  const editAll: PlanEdit = (text) => found.reduce((edited, { edit }) => edit(edited), text);
  if (found.length > 0) await editPlan({ dir: target, dirState: onDisk(target), now, isUrgent: true }, editAll);
  return found.map(({ subject }) => subject);
}
