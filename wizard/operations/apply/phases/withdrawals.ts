// The phase that takes away what the edits withdraw, before a file or a host can fail.

import { isDeepStrictEqual } from 'node:util';
import { ClusterError } from '#cluster';
import { bootstrapUsersAndRoles } from '../../../access/bootstrap.ts';
import { byName } from '../../../access/desired/facts.ts';
import {
  effectiveRolePermissions,
  effectiveUserPermissions,
  toUsersAndRoles,
} from '../../../access/users-and-roles.ts';
import { needsCaImport } from '../../../artifacts/missing-ca.ts';
import { readRecord } from '../../../dir/applied-plan.ts';
import { unlockCa } from '../../../dir/authority.ts';
import { parseOwnPlan, readAppliedPlan } from '../../../dir/plan-store.ts';
import { withRootClient } from '../../../members/client/client.ts';
import { coversPermissions, intersectPermissions } from '../../../members/client/permissions.ts';
import { openWorkspace, type Workspace } from '../../../members/workspace.ts';
import type { Plan, User } from '../../../plan/plan.ts';
import { endsBefore, grantExpiry } from '../../../plan/until.ts';
import { replaceAt, withValue } from '../../../plan/yaml-edit.ts';
import { readYamlValue } from '../../../plan/yaml-text.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { valueAt } from '../../../util/input.ts';
import { observeLiveMembers, withReachableMembers } from '../../member-state/live.ts';
import { checkFiles } from './files.ts';
import { checkKits } from './kits.ts';
import { noChanges, type Phase, type Recorder } from './phase.ts';

/** Returns the users who may do less, or for a shorter time, with the second plan. */
export function findLosers(applied: Plan, plan: Plan, now: Date): readonly string[] {
  const [before, after] = [toUsersAndRoles(applied.access, now), toUsersAndRoles(plan.access, now)];
  const planned = byName(plan.access.users);
  const loses = (user: User): boolean => {
    const entry = planned.get(user.name);
    if (entry === undefined || (user.password && !entry.password)) return true;
    if (user.roles.some((role) => endsBefore(grantExpiry(entry, role), grantExpiry(user, role)))) return true;
    return !coversPermissions(effectiveUserPermissions(after, user.name), effectiveUserPermissions(before, user.name));
  };
  return applied.access.users.filter(loses).map(({ name }) => name);
}

/** Returns the roles that allow less with the second plan. Users outside the plan may have them. */
export function findNarrowedRoles(applied: Plan, plan: Plan): readonly string[] {
  const [before, after] = [toUsersAndRoles(applied.access), toUsersAndRoles(plan.access)];
  return [...before.roles.keys()].filter(
    (role) => !coversPermissions(effectiveRolePermissions(after, role), effectiveRolePermissions(before, role)),
  );
}

const lacksAny = <Item>(before: readonly Item[] = [], after: readonly Item[] = []): boolean =>
  before.some((item) => !after.some((each) => isDeepStrictEqual(each, item)));

/** Whether a client that the applied plan admits may be refused, or may do less, with the second plan. */
export function withdrawsAccess(applied: Plan, plan: Plan, now: Date): boolean {
  const signInBefore = applied.portal?.signIn;
  return (
    findLosers(applied, plan, now).length + findNarrowedRoles(applied, plan).length > 0 ||
    lacksAny(applied.pki.trustedCas, plan.pki.trustedCas) ||
    lacksAny(applied.portal?.jobs, plan.portal?.jobs) ||
    (signInBefore !== undefined && !isDeepStrictEqual(signInBefore, plan.portal?.signIn))
  );
}

type Grants = Pick<User, 'roles' | 'until' | 'password'>;

/**
 * Returns what each user of the applied plan keeps. A user gets their new roles already only if they would otherwise
 * lose something that both plans allow, as when a permission moves to another role. Pure.
 */
export function findKeptGrants(applied: Plan, plan: Plan, now: Date): ReadonlyMap<string, Grants> {
  const [before, after] = [toUsersAndRoles(applied.access, now), toUsersAndRoles(plan.access, now)];
  const planned = byName(plan.access.users);
  const keptBy = (user: User): Grants => {
    const { name } = user;
    const entry = planned.get(name);
    if (entry === undefined) return { roles: [], password: user.password };
    const isHeld = (role: string): boolean => before.users.get(name)?.includes(role) === true;
    const withHeld = { ...after, users: new Map([[name, after.users.get(name)?.filter(isHeld) ?? []]]) };
    const lasting = intersectPermissions(effectiveUserPermissions(before, name), effectiveUserPermissions(after, name));
    const needsNewRoles = !coversPermissions(effectiveUserPermissions(withHeld, name), lasting);
    const roles = needsNewRoles ? entry.roles : entry.roles.filter((role) => user.roles.includes(role));
    const dates = roles.flatMap((role) => {
      const [old, wanted] = [grantExpiry(user, role), grantExpiry(entry, role)];
      const until = !needsNewRoles && endsBefore(old, wanted) ? old : wanted;
      return until === undefined ? [] : [[role, until] as const];
    });
    const password = user.password && entry.password;
    return { roles, password, ...(dates.length > 0 && { until: Object.fromEntries(dates) }) };
  };
  return new Map(applied.access.users.map((user) => [user.name, keptBy(user)]));
}

function entriesOf(value: unknown, list: 'roles' | 'users'): readonly object[] {
  const entries = valueAt(value, 'access', list);
  return Array.isArray(entries) ? entries : [];
}

const nameOf = (entry: object): string => String(valueAt(entry, 'name'));

/**
 * Returns the record with the edited roles, and with what its users keep. A deleted role stays without permissions,
 * because the applied settings of the portal may name it.
 */
function withWithdrawals(record: string, edited: string, kept: ReadonlyMap<string, Grants>): string {
  const applied = readYamlValue(record);
  const users = entriesOf(applied, 'users').map((entry) => {
    const { roles, until, password } = kept.get(nameOf(entry)) ?? {};
    const fields = { roles, until, ...(!password && { password: undefined, needsPassword: undefined }) };
    return Object.entries(fields).reduce<unknown>((all, [field, value]) => replaceAt(all, [field], value), entry);
  });
  const planned = entriesOf(readYamlValue(edited), 'roles');
  const names = new Set(planned.map(nameOf));
  const roles = [
    ...planned.map((role) => (kept.has(String(valueAt(role, 'owner'))) ? role : replaceAt(role, ['owner'], undefined))),
    ...entriesOf(applied, 'roles').flatMap((role) => (names.has(nameOf(role)) ? [] : { ...role, permissions: [] })),
  ];
  return withValue(record, replaceAt(applied, ['access'], { roles, users }));
}

/** Applies and records the access of an intermediate plan, if a member serves and auth is enabled. */
async function applyText(edited: Workspace, text: string, record: Recorder): Promise<void> {
  const session = { ...edited, edited: { text } };
  const workspace = openWorkspace(session, (await parseOwnPlan(session, text)).plan);
  const { dirState, signal, report } = workspace;
  const { plan } = withReachableMembers(workspace, await observeLiveMembers(workspace));
  if (plan.members.length === 0) return;
  await withRootClient(plan, dirState, async (client) => {
    if (!(await client.auth.status({ signal })).enabled) return;
    report.progress('withdrawing access');
    await bootstrapUsersAndRoles(client, workspace, { enablesAuth: 'never', announce: (line) => report.detail(line) });
    await record(session.edited);
  });
}

/**
 * Withdraws the roles, permissions and passwords that the pending edits take away, and records that. It needs no kit
 * and no host. The phase `access` lists these changes and makes them too, so a failure is left to it: it may succeed
 * once the files and members are updated.
 */
export const withdrawals: Phase = {
  list: noChanges,

  /** A withdrawal is not undone, so whatever would refuse the files, such as a wrong passphrase, has to do so now. */
  async check(progress) {
    const { workspace, request } = progress;
    const { plan, dirState, edited } = workspace;
    const [{ text }, applied, now] = [await readRecord(dirState), await readAppliedPlan(dirState), workspace.now()];
    if (edited === undefined || text === undefined || applied === undefined) return undefined;
    if (findLosers(applied, plan, now).length + findNarrowedRoles(applied, plan).length === 0) return undefined;
    if (request.job === 'access apply') await checkKits(progress);
    // For `--set`, the phase `files` has made these checks.
    else if (request.listed?.savedText === undefined) await checkFiles(progress);
    if (request.revoke.length > 0 && !(await needsCaImport(plan, dirState))) await unlockCa(workspace);
    return { withdrawal: () => withWithdrawals(text, edited.text, findKeptGrants(applied, plan, now)) };
  },

  async run({ workspace, withdrawal }, record) {
    if (withdrawal === undefined) return;
    try {
      await applyText(workspace, withdrawal(), record);
    } catch (error) {
      if (workspace.signal.aborted || !(error instanceof WizardError || error instanceof ClusterError)) throw error;
      workspace.report.detail(`access is withdrawn later: ${error.message}`);
    }
  },

  records: [],
};
