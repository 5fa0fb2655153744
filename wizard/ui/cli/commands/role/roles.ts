import { describeDifference, warnOfNewEndDates } from '../../../../access/difference.ts';
import { readLiveAccess } from '../../../../access/drift.ts';
import { formatPermissions } from '../../../../access/format-keys.ts';
import { probeMembers } from '../../../../access/probes/members.ts';
import { rolePermissionsProbe } from '../../../../access/probes/users.ts';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import {
  effectiveRolePermissions,
  holdersByRole,
  toUsersAndRoles,
  type UsersAndRoles,
} from '../../../../access/users-and-roles.ts';
import {
  arePermissionsEqual,
  type EffectivePermissions,
  intersectPermissions,
} from '../../../../members/client/permissions.ts';
import { openWorkspace, type Workspace } from '../../../../members/workspace.ts';
import { requireVerifiedEnd } from '../../../../operations/credentials/unverified.ts';
import { requireInStore, type WrittenDecision } from '../../../../operations/users/commit.ts';
import { rightsIn } from '../../../../operations/users/prefixes.ts';
import { addRole, grantPermissions, removeRole, revokePermissions } from '../../../../operations/users/roles.ts';
import type { PlanPermission } from '../../../../plan/permissions.ts';
import { isFilesOnly, type Role, rootUserAndRole } from '../../../../plan/plan.ts';
import { rolePresets } from '../../../../plan/presets.ts';
import { command } from '../../../../util/errors/hints.ts';
import { unknownChoiceFinding, usageError, usageErrorFromFindings } from '../../../../util/errors/usage.ts';
import { quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult, Summary } from '../../result.ts';
import { readPlan, readWorkspace } from '../plan-file.ts';
import { hasChanged, summaryOfPlannedChange, summaryWithoutChange } from '../resulting-access.ts';
import { parsePrefixOptions } from './permissions.ts';

/** Builds a role from its name, `--preset` and the prefix options. Fails if they give no permission. */
function roleFrom(context: Context, given: Options<'role add' | 'role grant' | 'role revoke'>): Role {
  const { name, preset } = given;
  if (preset !== undefined && !Object.hasOwn(rolePresets, preset))
    throw usageErrorFromFindings([unknownChoiceFinding('--preset', preset, Object.keys(rolePresets))]);
  const permissions: PlanPermission[] = [
    ...(rolePresets[preset ?? '']?.permissions ?? []),
    ...parsePrefixOptions(context, given),
  ];
  if (permissions.length === 0)
    throw usageError('no permission is given', 'add --read PREFIX, --write PREFIX, --readwrite PREFIX or --preset APP');
  return { name, permissions };
}

const rolesAfter = ({ workspace, after, isOnlyPlanned }: WrittenDecision): UsersAndRoles =>
  isOnlyPlanned ? toUsersAndRoles(workspace.plan.access, workspace.now()) : after.facts.store;

/**
 * Verifies the role's permissions at the members, and builds the command's result.
 * @param kind - Undefined for a new role, which is not verified because it has no users yet.
 */
async function verifyRole(
  context: Context,
  { name }: Options<'role add' | 'role grant' | 'role revoke'>,
  result: WrittenDecision,
  kind?: 'granted' | 'revoked',
): Promise<CommandResult> {
  const { terminal } = context;
  const { workspace, difference } = result;
  const allowed = effectiveRolePermissions(rolesAfter(result), name);
  const permissions = formatPermissions(allowed);
  const probes = kind && !result.isOnlyPlanned ? [rolePermissionsProbe(name, kind, allowed)] : [];
  const verifications = await probeMembers(workspace, probes);
  if (kind === 'revoked') await requireVerifiedEnd(workspace, verifications);
  const json = (): object => ({ name, permissions, difference, verifications: verificationsJson(verifications) });
  const role = `role ${quoteIfNeeded(name)}: ${permissions.join(', ') || 'no permissions'}`;
  const headline = `${kind === undefined ? 'added' : 'changed'} the ${role}`;
  if (result.isOnlyPlanned) return { json, summary: summaryOfPlannedChange(result, headline) };
  if (!hasChanged(result))
    return { json, summary: { ...summaryWithoutChange({ ...result, verifications }), notes: [role] } };
  warnOfNewEndDates(terminal, difference);
  return { json, summary: { headline, notes: describeDifference(difference), verifications } };
}

/** Opens the workspace, and holds back later messages until the result is printed. */
async function beginChange(context: Context): Promise<Workspace> {
  const workspace = await readWorkspace(context);
  context.terminal.holdMessages();
  return workspace;
}

const describePlannedRole = (name: string, { after }: WrittenDecision): Summary => ({
  headline: `added the role ${quoteIfNeeded(name)} to the plan`,
  notes: [
    after.isRunning
      ? `the store lacks it (${after.unreachable}); once it can be read: ${command('bootstrap')}`
      : `no member responds, so the store lacks it; once the cluster runs: ${command('bootstrap')}`,
  ],
});

export async function roleAddCommand(context: Context, given: Options<'role add'>): Promise<CommandResult> {
  const role = roleFrom(context, given);
  const result = await addRole(await beginChange(context), role);
  // With `filesOnly`, DIR is prepared before the cluster exists, so an unreachable store is not an error.
  const isPrepared =
    result.after.unreachable !== undefined && isFilesOnly(result.workspace.plan) && given.json !== true;
  const added = isPrepared
    ? { summary: describePlannedRole(given.name, result) }
    : await verifyRole(context, given, requireInStore(result));
  context.terminal.next('to give it to a new user', command('user add NAME --role', given.name));
  context.terminal.next('to an existing one', command('user grant NAME', given.name));
  return added;
}

export async function roleGrantCommand(context: Context, given: Options<'role grant'>): Promise<CommandResult> {
  const role = roleFrom(context, given);
  const result = await grantPermissions(await beginChange(context), role);
  return verifyRole(context, given, result, 'granted');
}

export async function roleRevokeCommand(context: Context, given: Options<'role revoke'>): Promise<CommandResult> {
  const role = roleFrom(context, given);
  const result = await revokePermissions(await beginChange(context), role);
  const allowed = effectiveRolePermissions(rolesAfter(result), role.name);
  const kept = formatPermissions(intersectPermissions(rightsIn(role.permissions), allowed));
  if (kept.length > 0) context.terminal.warn(`the role keeps what was granted separately: ${kept.join(', ')}`);
  return verifyRole(context, given, result, 'revoked');
}

export async function roleRemoveCommand(context: Context, { name }: Options<'role remove'>): Promise<CommandResult> {
  await removeRole(await beginChange(context), name);
  return { summary: { headline: `removed the role ${quoteIfNeeded(name)}` } };
}

function storeState(planned: EffectivePermissions | undefined, stored: EffectivePermissions | undefined): string {
  if (planned === undefined) return 'not in the plan';
  if (stored === undefined) return 'missing';
  return arePermissionsEqual(planned, stored) ? 'up to date' : 'differs';
}

const maxUsersShown = 5;

export async function roleListCommand(context: Context): Promise<CommandResult> {
  const { terminal } = context;
  const plan = await readPlan(context);
  const declared = toUsersAndRoles(plan.access, context.now());
  const live = await readLiveAccess(openWorkspace(context, plan));
  const stored = 'unknown' in live ? undefined : live.facts.store;
  const holders = holdersByRole(stored ?? declared);
  const roles = [...new Set([...declared.roles.keys(), ...(stored?.roles.keys() ?? [])])].map((name) => {
    const [planned, actual] = [declared, stored].map((each) =>
      each !== undefined && (name === rootUserAndRole || each.roles.has(name))
        ? effectiveRolePermissions(each, name)
        : undefined,
    );
    return {
      name,
      permissions: formatPermissions(planned ?? actual ?? { read: [], write: [] }),
      users: holders.get(name) ?? [],
      store: stored === undefined ? 'unknown' : storeState(planned, actual),
    };
  });
  if ('unknown' in live) terminal.say(`the store was not checked: ${live.unknown}`);
  return {
    json: () => ({ roles }),
    text() {
      const usersText = (users: readonly string[]): string =>
        users.length > maxUsersShown ? `${users.length} users` : users.map(quoteIfNeeded).join(', ') || '-';
      terminal.table([
        ['ROLE', 'STORE', 'USERS', 'PERMISSIONS'],
        ...roles.map(({ name, store, users, permissions }) => [
          quoteIfNeeded(name),
          store,
          usersText(users),
          permissions.join(', ') || '-',
        ]),
      ]);
      if (roles.some(({ store }) => ['missing', 'differs'].includes(store)))
        terminal.say(`${command('access plan')} shows the differences`);
    },
  };
}
