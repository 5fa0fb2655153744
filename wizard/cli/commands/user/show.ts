import { stateOf } from '#pki';
import type { RoleReport } from '../../../access/desired/report.js';
import { formatPermissions } from '../../../access/format-keys.js';
import { summarizeHistory } from '../../../access/history/log.js';
import { type PortalView, synchronizePortal } from '../../../access/records/synchronize.js';
import {
  effectiveRolePermissions,
  effectiveUserPermissions,
  toUsersAndRoles,
  type UsersAndRoles,
} from '../../../access/users-and-roles.js';
import { arePermissionsEqual } from '../../../client/permissions.js';
import { withDirLedger } from '../../../dir/authority.js';
import { command } from '../../../errors/hints.js';
import {
  acceptedCertificates,
  describeCredential,
  listCredentials,
  namesWithPassword,
} from '../../../operations/credentials/list.js';
import { observeStore, reportUsers } from '../../../operations/credentials/observe.js';
import { invalidAnswerError, requireUser } from '../../../operations/users/refusals.js';
import type { Plan } from '../../../plan/plan.js';
import { type EndDateFormat, formatEndDate, formatExactEndDate } from '../../../plan/until.js';
import { probeRevocations } from '../../../probes/revocations.js';
import { quoteIfNeeded } from '../../../util/format.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import type { CommandResult } from '../../result.js';
import { readWorkspace } from '../plan-file.js';
import { type ListedUser, listedUsers, rolesText } from './list.js';
import { failingChecksWarning, printUser, type StoreProblem } from './user-facts.js';

export async function userShowCommand(context: Context, given: Options<'user show'>): Promise<CommandResult> {
  const { terminal, dir } = context;
  const now = context.now();
  const workspace = await readWorkspace(context);
  const { plan } = workspace;
  const view = await synchronizePortal(plan, dir, now);
  const users = [given.name];
  const report = await reportUsers(workspace, view.history, await observeStore(workspace, { users }), users);
  const user =
    listedUsers(plan, report.users, await namesWithPassword(plan, dir, now))[0] ??
    refuseUnknown(plan, view, given.name);
  const { name, roles } = user;
  const devices = view.devices.filter((each) => each.user === name);
  const certificates = await readCertificatesJson(dir, name, now);
  const held: UsersAndRoles = { roles: report.roles, users: new Map([[name, roles]]) };
  const permissions = effectiveUserPermissions(held, name);
  const may = formatPermissions(permissions);
  const store = report.unknown === undefined ? (report.held.get(name) ?? 'not there') : { unknown: report.unknown };
  const isOwn = ({ subject }: { readonly subject: string }): boolean => subject === name;
  const revocations = (await probeRevocations(workspace, isOwn)).filter(isOwn);
  const credentials = [...(await listCredentials(workspace, users, view)), ...acceptedCertificates(revocations)];
  return {
    json: () => ({ ...user, may, certificates, devices, credentials, store }),
    text() {
      const storeProblem = findStoreProblem(
        store,
        user,
        findEditedRoles(toUsersAndRoles(plan.access, now), held, roles),
      );
      if (terminal.isBrief) {
        const permissionsOf = (role: string) => formatPermissions(effectiveRolePermissions(held, role));
        const ended = endedRoleLines(user, view, formatEndDate);
        return printUser(context, { user, permissionsOf, ended, credentials, storeProblem });
      }
      const rolesHeld = rolesText(user, report.unknown === undefined, formatExactEndDate) || 'no role';
      terminal.result(`${terminal.paint('bold', quoteIfNeeded(name))}: ${rolesHeld}`);
      const lines = [
        ...(may.length === 0 ? ['no permissions'] : may),
        ...endedRoleLines(user, view, formatExactEndDate),
        ...keyLines(user),
        ...(credentials.length === 0 ? ['no valid credentials'] : credentials.map(describeCredential)),
        `store: ${storeProblem?.state ?? 'up to date'}`,
      ];
      for (const line of lines) terminal.result(`  ${line}`);
    },
  };
}

const readCertificatesJson = (dir: string, name: string, now: Date): Promise<readonly object[]> =>
  withDirLedger({ dir }, (ledger) =>
    [...ledger.select({ now, subject: name, profiles: ['client'] })].map((entry) => ({
      serial: entry.serial,
      state: stateOf(entry, now),
      validUntil: entry.notAfter,
    })),
  );

/** Says when the user's last role ended. Empty if the user still has a role. */
function endedRoleLines(
  { name, roles }: ListedUser,
  { history }: PortalView,
  formatDate: EndDateFormat,
): readonly string[] {
  const lost = summarizeHistory(history).users.get(name)?.lastLost;
  if (roles.length > 0 || lost?.to === undefined) return [];
  const end = lost.until !== undefined && lost.until <= lost.to ? lost.until : lost.to;
  return [`the role ${quoteIfNeeded(lost.role)} ended ${formatDate(end)}`];
}

/** Says who holds the user's private key, and whether failing checks with the OIDC provider endanger renewal. */
function keyLines({ key, failingSince }: ListedUser): readonly string[] {
  const place = key === 'here' ? 'in the client kit' : 'kept by the user';
  const lines = [key === 'unknown' ? 'not in the plan' : `private key: ${place}`];
  if (failingSince !== undefined) lines.push(failingChecksWarning(failingSince));
  return lines;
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

function findStoreProblem(
  store: readonly string[] | 'not there' | { readonly unknown: string },
  user: ListedUser,
  editedRoles: readonly string[],
): StoreProblem | undefined {
  const name = quoteIfNeeded(user.name);
  const apply = command('access apply');
  if (store === 'not there')
    return {
      state: `missing, ${apply} adds the user`,
      warning: `the cluster has no user ${name}; to add it: ${apply}`,
    };
  if ('unknown' in store)
    return { state: `not checked, ${store.unknown}`, warning: `not compared with the cluster: ${store.unknown}` };
  const differs = ({ source, state }: RoleReport): boolean =>
    state === 'overdue' || state === 'pending' || (source === 'store' && user.owner !== 'store');
  if (user.grants.some(differs)) {
    const roles = `other roles (${store.map(quoteIfNeeded).join(', ') || 'none'})`;
    const warning = `in the cluster, ${name} has ${roles}; to correct them: ${apply}`;
    return { state: `${roles}, ${apply} corrects them`, warning };
  }
  if (editedRoles.length === 0) return undefined;
  const edit = `the plan has other permissions for ${editedRoles.map(quoteIfNeeded).join(', ')}`;
  const compare = command('access plan');
  return { state: `${edit}, ${compare} shows them`, warning: `${edit}; to see them: ${compare}` };
}
