// Creates, changes and removes one role, in the plan and in the store. All of this is safe to repeat, and needs DIR's lock.

import { type EtcdClient, withTimeout } from '#cluster';
import { currentUsername } from '#pki';
import type { AccessFacts } from '../../access/desired/facts.js';
import { openDirSite } from '../../access/dir-site.js';
import { formatPermissions } from '../../access/format-keys.js';
import type { NewAccessEvent } from '../../access/history/events.js';
import { readAccess } from '../../access/live.js';
import { applyAccessChange, planRoleChange, readAccessFacts } from '../../access/sync.js';
import { withRootClient } from '../../client/client.js';
import {
  arePermissionsEqual,
  coversPermissions,
  type EffectivePermissions,
  fromPlanPermission,
  type Permission,
  readRolePermissions,
  subtractPermissions,
  toEffectivePermissions,
} from '../../client/permissions.js';
import { editPlan, type PlanEdit, previewPlanEdit } from '../../dir/plan-store.js';
import type { Session } from '../../dir/session.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { withoutRole, withPermissions, withRole } from '../../plan/edit-text.js';
import type { PlanPermission } from '../../plan/permissions.js';
import { type Access, type Plan, type Role, rootUserAndRole } from '../../plan/plan.js';
import { pluralize, quoteIfNeeded, quoteValue } from '../../util/format.js';
import { didYouMean } from '../../util/nearest.js';
import { openWorkspace, reopenWorkspace, type Workspace } from '../../workspace.js';
import { beginHistory } from '../credentials/grants.js';
import { tryAsRoot } from '../credentials/observe.js';
import { applyPlanFiles } from '../plan-files.js';
import { invalidAnswerError, invalidUserError, isUnreachable } from './add.js';
import { ownRolesOf } from './own-role.js';

const timeoutMs = 30_000;

/** @throws WizardError `answer-refused` */
export function requireRole({ access: { roles } }: Plan, name: string): Role {
  const role = roles.find((each) => each.name === name);
  if (role !== undefined) return role;
  const hint =
    didYouMean(
      name,
      roles.map((each) => each.name),
    ) ?? `${command('role list')} shows the roles, and ${command('role add')} creates one`;
  throw invalidAnswerError(`the plan has no role ${quoteValue(name)}`, hint);
}

/** Applies to the store a change that DIR already has. @throws WizardError `not-running` */
export const changeStoreAsRoot = <Result>(
  { plan, dir }: Workspace,
  work: (client: EtcdClient) => Promise<Result>,
): Promise<Result> =>
  withRootClient(plan, dir, work).catch((cause: unknown) => {
    if (!isUnreachable(cause)) throw cause;
    const hint = 'start the cluster, then run the same command again';
    throw new WizardError('not-running', `the change is saved, but the store does not have it yet: ${cause.message}`, {
      hint,
      cause,
    });
  });

/** Makes the same change in plan and store, so that other differences between them stay. @returns what the role allows in the store */
async function changeRole(
  session: Session,
  name: string,
  edit: PlanEdit,
  change: (held: readonly Permission[]) => readonly Permission[],
): Promise<EffectivePermissions> {
  const { dir, signal } = session;
  const now = session.now();
  const plan = await editPlan(dir, edit, invalidUserError);
  const workspace = openWorkspace(session, plan);
  await applyPlanFiles(workspace, {
    users: plan.access.users.filter(({ roles }) => roles.includes(name)).map((user) => user.name),
  });
  return changeStoreAsRoot(workspace, (client) =>
    withTimeout(timeoutMs, signal, async (late) => {
      const job = { plan, dir, now, signal: late };
      await beginHistory(client, job);
      const site = await openDirSite(client, { ...job, copies: 'none' });
      const planned = requireRole(plan, name).permissions.map(fromPlanPermission);
      await applyAccessChange(site, await planRoleChange(site, [name], (held) => (held ? change(held) : planned)));
      return readRolePermissions(client, [name], late);
    }),
  );
}

export const rightsIn = (permissions: readonly PlanPermission[]): EffectivePermissions =>
  toEffectivePermissions(permissions.map(fromPlanPermission));

const maxHoldersShown = 10;

const describeHolders = (holders: readonly string[], role: string): string =>
  `${pluralize(holders.length, 'user has', 'users have')} the role ${quoteIfNeeded(role)}: ${holders.slice(0, maxHoldersShown).map(quoteIfNeeded).join(', ')}`;

/** Adding a role that only the store has would change what its holders may do. @throws WizardError `answer-refused` */
async function refuseRoleInUse({ dir, signal }: Session, { name, permissions }: Role): Promise<void> {
  const plan = await previewPlanEdit(dir, (text) => text);
  if (name === rootUserAndRole || plan.access.roles.some((role) => role.name === name)) return;
  const findHolders = async (client: EtcdClient, late: AbortSignal): Promise<readonly string[]> => {
    const held = (await readAccess(client, late, { users: [], roles: [name] })).roles.get(name);
    if (held === undefined || arePermissionsEqual(toEffectivePermissions(held), rightsIn(permissions))) return [];
    const { users } = await readAccess(client, late, { roles: [] });
    return [...users].flatMap(([user, roles]) => (roles.includes(name) ? user : []));
  };
  const holders = await withRootClient(plan, dir, (client) =>
    withTimeout(timeoutMs, signal, (late) => findHolders(client, late)),
  ).catch((error: unknown) => {
    if (signal.aborted || !isUnreachable(error)) throw error;
    return [];
  });
  if (holders.length > 0)
    throw invalidAnswerError(
      `the store already has this role with other permissions, and ${describeHolders(holders, name)}; nothing was changed`,
      `choose another name, or add the role with the permissions that ${command('role list')} shows`,
    );
}

/** Gives the role exactly these permissions. @throws WizardError `answer-refused` if it exists with others, `not-running` */
export async function addRole(session: Session, role: Role): Promise<EffectivePermissions> {
  await refuseRoleInUse(session, role);
  const edit: PlanEdit = (text, { access }) => {
    const known = access.roles.find(({ name }) => name === role.name);
    if (known === undefined) return withRole(text, role);
    if (arePermissionsEqual(rightsIn(known.permissions), rightsIn(role.permissions))) return text;
    throw invalidAnswerError(
      `the plan already has the role ${quoteIfNeeded(role.name)}, with other permissions`,
      `${command('role grant')} and ${command('role revoke')} change them`,
    );
  };
  return changeRole(session, role.name, edit, () => role.permissions.map(fromPlanPermission));
}

export const isSameRange = (a: Permission, b: Permission): boolean => a.key === b.key && a.end === b.end;

/** @throws WizardError `answer-refused`, `not-running` */
export function grantPermissions(session: Session, { name, permissions }: Role): Promise<EffectivePermissions> {
  const grant = (held: readonly PlanPermission[], added: PlanPermission): readonly PlanPermission[] => {
    const same = held.find((each) => isSameRange(fromPlanPermission(each), fromPlanPermission(added)));
    // Recorded even if a wider permission covers it, because that one may be revoked next.
    if (same === undefined) return [...held, added];
    return same.access.includes(added.access)
      ? held
      : [...held.filter((each) => each !== same), { ...same, access: 'readwrite' }];
  };
  const edit: PlanEdit = (text, plan) =>
    withPermissions(text, { name, permissions: permissions.reduce(grant, requireRole(plan, name).permissions) });
  return changeRole(session, name, edit, (held) => [...held, ...permissions.map(fromPlanPermission)]);
}

/** What is left of permissions without those for exactly the ranges of `revoked`. */
export function withoutPermissions<Item extends { readonly access: Access }>(
  held: readonly Item[],
  revoked: readonly PlanPermission[],
  rangeOf: (item: Item) => Permission,
): Item[] {
  return held.flatMap((item) => {
    const taken = revoked.filter((each) => isSameRange(fromPlanPermission(each), rangeOf(item)));
    const left = (['read', 'write'] as const).filter(
      (access) => item.access.includes(access) && !taken.some((each) => each.access.includes(access)),
    );
    return left.length === 2 ? [item] : left.map((access) => ({ ...item, access }));
  });
}

function overlaps(a: PlanPermission, b: PlanPermission): boolean {
  const whole = rightsIn([a]);
  return !arePermissionsEqual(subtractPermissions(whole, rightsIn([b])), whole);
}

const containsRange = (outer: PlanPermission, inner: PlanPermission): boolean =>
  coversPermissions(rightsIn([{ ...outer, access: 'readwrite' }]), rightsIn([inner]));

/** The role's permissions in the store; none if it can't be reached. */
const readStoredRole = ({ plan, dir, signal }: Workspace, name: string): Promise<readonly Permission[]> =>
  withRootClient(plan, dir, (client) =>
    withTimeout(timeoutMs, signal, (late) => readAccess(client, late, { users: [], roles: [name] })),
  ).then(
    ({ roles }) => roles.get(name) ?? [],
    (error: unknown) => {
      if (signal.aborted || !isUnreachable(error)) throw error;
      return [];
    },
  );

/**
 * Narrower permissions within a revoked one stay in effect throughout.
 * @throws WizardError `answer-refused` if any other permission of the role still grants it, `not-running`
 */
export async function revokePermissions(session: Session, { name, permissions }: Role): Promise<EffectivePermissions> {
  const plan = await previewPlanEdit(session.dir, (text) => text);
  const planned = requireRole(plan, name).permissions;
  const left = withoutPermissions(planned, permissions, fromPlanPermission);
  const overlapping = left.filter((each) => permissions.some((revoked) => overlaps(revoked, each)));
  // After an interrupted run, only the store has the revoked permission.
  const stored = overlapping.length === 0 ? [] : await readStoredRole(openWorkspace(session, plan), name);
  const isHeld = (revoked: PlanPermission): boolean =>
    [...planned.map(fromPlanPermission), ...stored].some((each) => isSameRange(each, fromPlanPermission(revoked)));
  const conflicting = overlapping.filter((each) =>
    permissions.some((revoked) => overlaps(revoked, each) && !(isHeld(revoked) && containsRange(revoked, each))),
  );
  if (conflicting.length > 0)
    throw invalidAnswerError(
      `the role ${quoteIfNeeded(name)} would still have ${formatPermissions(rightsIn(conflicting)).join(', ')}; nothing was changed`,
      `${permissions.every(isHeld) ? '' : 'it has no permission for exactly the given prefix; '}to narrow a permission, first grant the prefixes to keep, then revoke it`,
    );
  return narrowRole(session, { name, permissions });
}

/** Removes the permissions for exactly these ranges, even if others cover them. @throws WizardError `not-running` */
export async function narrowRole(session: Session, { name, permissions }: Role): Promise<EffectivePermissions> {
  const plan = await previewPlanEdit(session.dir, (text) => text);
  const left = withoutPermissions(requireRole(plan, name).permissions, permissions, fromPlanPermission);
  const overlapping = left.filter((each) => permissions.some((revoked) => overlaps(revoked, each)));
  const edit: PlanEdit = (text) => withPermissions(text, { name, permissions: left });
  // The store lacks permissions that a wider one has covered so far.
  return changeRole(session, name, edit, (held) => [
    ...withoutPermissions(held, permissions, (each) => each),
    ...overlapping
      .filter((each) => coversPermissions(toEffectivePermissions(held), rightsIn([each])))
      .map(fromPlanPermission),
  ]);
}

const givenByPortal = (name: string): WizardError =>
  invalidAnswerError(
    `the portal gives the role ${quoteIfNeeded(name)}`,
    `first delete it from portal.requests and portal.signIn in the plan, and run ${command('apply')}`,
  );

/** Also ends the grants that the store has lost, which a new role of this name must not revive. */
function removalEvents({ log }: AccessFacts, role: string): readonly NewAccessEvent[] {
  const by = currentUsername();
  const holders = [...log.users].filter(([, { open }]) => open.some((grant) => grant.role === role));
  return [
    ...holders.map(([user]) => ({ kind: 'revoked', user, role, by }) as const),
    ...(log.removedRoles.has(role) ? [] : [{ kind: 'role-removed', user: '', role, by } as const]),
  ];
}

/** @throws WizardError `answer-refused` while users have the role, `not-running` */
export async function removeRole(workspace: Workspace, name: string): Promise<void> {
  const { plan: before, dir, signal } = workspace;
  const now = workspace.now();
  const siteOf = (client: EtcdClient, late: AbortSignal) =>
    openDirSite(client, { plan: before, dir, now, signal: late, copies: 'all' });
  const facts = await withRootClient(before, dir, (client) =>
    withTimeout(timeoutMs, signal, async (late) => readAccessFacts(await siteOf(client, late), { roles: [] })),
  );
  const { store: live } = facts;
  if (!live.roles.has(name) || name === rootUserAndRole) requireRole(before, name);
  const edit: PlanEdit = (text) => withoutRole(text, name);
  const users = [...before.access.users.map((user) => [user.name, user.roles] as const), ...live.users];
  const holders = [...new Set(users.flatMap(([user, roles]) => (roles.includes(name) ? [user] : [])))];
  if (
    holders.length > 0 &&
    Object.values(before.portal?.signIn?.roles ?? {})
      .flat()
      .includes(name)
  )
    throw givenByPortal(name);
  if (holders.length > 0)
    throw invalidAnswerError(describeHolders(holders, name), `first, for each: ${command('user revoke NAME', name)}`);
  const edited = openWorkspace(workspace, await editPlan(dir, edit, () => givenByPortal(name)));
  await applyPlanFiles(edited, { users: [] });
  await deleteStoreRole(workspace, name);
}

function deleteStoreRole(workspace: Workspace, name: string): Promise<void> {
  const { plan, dir, signal } = workspace;
  return changeStoreAsRoot(workspace, (client) =>
    withTimeout(timeoutMs, signal, async (late) => {
      const site = await openDirSite(client, { plan, dir, now: workspace.now(), signal: late, copies: 'all' });
      const deletion = await planRoleChange(site, [name], () => undefined);
      await applyAccessChange(site, { ...deletion, decisions: removalEvents(deletion.facts, name) });
    }),
  );
}

/** For a role that no user has. The plan comes last, because a repeated command finds the role by its owner there. */
export async function deleteUnusedRole(session: Session, name: string): Promise<void> {
  await deleteStoreRole(await reopenWorkspace(session), name);
  const plan = await editPlan(session.dir, (text) => withoutRole(text, name));
  await applyPlanFiles(openWorkspace(session, plan), { users: [] });
}

/** Only the store knows all users of a role. @throws WizardError `not-running` */
export async function readAllAccess(workspace: Workspace): Promise<AccessFacts> {
  const { plan, dir } = workspace;
  const facts = await tryAsRoot(workspace, async (client, signal) =>
    readAccessFacts(await openDirSite(client, { plan, dir, now: workspace.now(), signal, copies: 'all' })),
  );
  if (!('unknown' in facts)) return facts;
  throw new WizardError('not-running', `the users and roles of the store can't be read: ${facts.unknown}`, {
    hint: 'start the cluster, then run the same command again',
  });
}

/** Call it once the user has left the plan and the store. @throws WizardError `not-running` */
export async function removeOwnRoles(workspace: Workspace, user: string): Promise<void> {
  const { plan, report } = workspace;
  if (plan.access.roles.every(({ owner }) => owner !== user)) return;
  for (const { name } of ownRolesOf(plan, await readAllAccess(workspace), user)) {
    await deleteUnusedRole(workspace, name);
    report.say(`removed the role ${quoteIfNeeded(name)}, which only ${user} had`);
  }
}
