import type { RoleReport } from '../../../../access/desired/report.ts';
import { formatPermissions } from '../../../../access/format-keys.ts';
import { summarizeHistory } from '../../../../access/history/log.ts';
import { probeRevocations } from '../../../../access/probes/revocations.ts';
import { type PortalView, synchronizePortal } from '../../../../access/records/synchronize.ts';
import { effectiveRolePermissions, toUsersAndRoles, type UsersAndRoles } from '../../../../access/users-and-roles.ts';
import { arePermissionsEqual } from '../../../../members/client/permissions.ts';
import { acceptedCertificates, listCredentials, namesWithPassword } from '../../../../operations/credentials/list.ts';
import { observeStore, reportUsers } from '../../../../operations/credentials/observe.ts';
import { findKitFault } from '../../../../operations/users/issued-kit.ts';
import { invalidAnswerError, requireUser } from '../../../../operations/users/refusals.ts';
import { findUser, type Plan } from '../../../../plan/plan.ts';
import type { EndDateFormat } from '../../../../plan/until.ts';
import { earlierEndDate } from '../../../../plan/until.ts';
import { command } from '../../../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readWorkspace } from '../plan-file.ts';
import { endDateFormatOf } from '../until.ts';
import { type ListedUser, listedUsers } from './list.ts';
import { printUser } from './user-facts.ts';

export async function userShowCommand(context: Context, given: Options<'user show'>): Promise<CommandResult> {
  const { terminal, dirState } = context;
  const now = context.now();
  const workspace = await readWorkspace(context);
  const { plan } = workspace;
  const view = await synchronizePortal(plan, dirState, now);
  const users = [given.name];
  const report = await reportUsers(workspace, view.history, await observeStore(workspace, { users }), users);
  const user =
    listedUsers(plan, report.users, await namesWithPassword(plan, dirState, now))[0] ??
    refuseUnknown(plan, view, given.name);
  const { name, roles } = user;
  const devices = view.devices.filter((each) => each.user === name);
  const held: UsersAndRoles = { roles: report.roles, users: new Map([[name, roles]]) };
  const store = report.unknown === undefined ? (report.held.get(name) ?? 'not there') : { unknown: report.unknown };
  const isOwn = ({ subject }: { readonly subject: string }): boolean => subject === name;
  const revocations = (await probeRevocations(workspace, isOwn)).filter(isOwn);
  const credentials = [...(await listCredentials(workspace, users, view)), ...acceptedCertificates(revocations)];
  const entry = findUser(plan, name);
  const kitFault = entry && (await findKitFault(workspace, entry));
  if (kitFault !== undefined) terminal.warn(`${kitFault}; ${command('doctor')} has the remedy`);
  return {
    json: () => ({ ...user, devices, credentials, store }),
    text() {
      const storeProblem = findStoreProblem(
        store,
        user,
        findEditedRoles(toUsersAndRoles(plan.access, now), held, roles),
      );
      const permissionsOf = (role: string) => formatPermissions(effectiveRolePermissions(held, role));
      const ended = endedRoleLines(user, view, endDateFormatOf(terminal));
      printUser(context, { user, permissionsOf, ended, credentials, storeProblem });
    },
  };
}

/** Says when the user's last role ended. Empty if the user still has a role. */
function endedRoleLines(
  { name, roles }: ListedUser,
  { history }: PortalView,
  formatDate: EndDateFormat,
): readonly string[] {
  const lost = summarizeHistory(history).users.get(name)?.lastLost;
  if (roles.length > 0 || lost?.to === undefined) return [];
  const end = earlierEndDate(lost.until, lost.to) ?? lost.to;
  return [`the role ${quoteIfNeeded(lost.role)} ended ${formatDate(end)}`];
}

/**
 * Throws the error for a name that is not a current user. The message distinguishes former users from unknown names.
 */
function refuseUnknown(plan: Plan, { history }: PortalView, name: string): never {
  if (!history.some(({ user }) => user === name)) requireUser(plan, name);
  throw invalidAnswerError(
    `${quoteIfNeeded(name)} is not a user any more`,
    command('access history --events --user', name),
  );
}

/** Returns the roles among `roles` whose permissions in the store differ from the plan. */
const findEditedRoles = (planned: UsersAndRoles, stored: UsersAndRoles, roles: readonly string[]): readonly string[] =>
  roles
    .filter((role) => planned.roles.has(role))
    .filter(
      (role) => !arePermissionsEqual(effectiveRolePermissions(planned, role), effectiveRolePermissions(stored, role)),
    );

/** Says how the cluster differs from what is intended for a user, or why that is unknown. */
function findStoreProblem(
  store: readonly string[] | 'not there' | { readonly unknown: string },
  user: ListedUser,
  editedRoles: readonly string[],
): string | undefined {
  const name = quoteIfNeeded(user.name);
  const apply = command('access apply');
  if (store === 'not there') return `the cluster has no user ${name}; to add it: ${apply}`;
  if ('unknown' in store) return `not compared with the cluster: ${store.unknown}`;
  const differs = ({ source, state }: RoleReport): boolean =>
    state === 'overdue' || state === 'pending' || (source === 'store' && user.owner !== 'store');
  if (user.grants.some(differs))
    return `in the cluster, ${name} has other roles (${store.map(quoteIfNeeded).join(', ') || 'none'}); to correct them: ${apply}`;
  if (editedRoles.length === 0) return undefined;
  return `the plan has other permissions for ${editedRoles.map(quoteIfNeeded).join(', ')}; to see them: ${command('access plan')}`;
}
