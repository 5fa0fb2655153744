// `quorate user passwd`.

import { join } from 'node:path';
import { currentUsername } from '#pki';
import { openHistoryFile } from '../../access/history/file.js';
import { setPassword, settlePendingLogin } from '../../access/passwords.js';
import { withRootClient } from '../../client/client.js';
import { currentAdoptedUsers } from '../../dir/adoption.js';
import { kitFiles } from '../../dir/layout.js';
import { withLock } from '../../dir/lock.js';
import { generatePassword, readPassword } from '../../dir/passwords.js';
import type { PlanEdit } from '../../dir/plan-store.js';
import { moveToRetired } from '../../dir/set-aside.js';
import { WizardError } from '../../errors/errors.js';
import { withLogin, withUser } from '../../plan/edit-text.js';
import { kitUsersOf, type Plan, type User, usersOf } from '../../plan/plan.js';
import { probeMembers } from '../../probes/members.js';
import type { Verification } from '../../probes/verification.js';
import { quoteIfNeeded } from '../../util/format.js';
import type { Workspace } from '../../workspace.js';
import { changePlan } from '../change-plan.js';
import { ensureHistory } from '../credentials/end.js';
import { updateGrants } from '../credentials/grants.js';
import { observeStore, tryAsRoot } from '../credentials/observe.js';
import { signsInByPasswordOnly, writePasswordFile } from '../credentials/password.js';
import { newPasswordProbe, oldPasswordProbe } from '../credentials/password-probes.js';

export interface PasswordChange {
  readonly password: string;
  /** Its file in the client kit. Undefined for a user without one, whose password is not stored. */
  readonly file: string | undefined;
  readonly verifications: readonly Verification[];
}

const findPlannedUser = (plan: Plan, name: string): User | undefined =>
  usersOf(plan).find((user) => user.name === name);

/** Undefined unless DIR is the place for the user's password. */
const findKitUser = (plan: Plan, name: string): User | undefined =>
  [...kitUsersOf(plan), ...usersOf(plan).filter(({ password }) => password)].find((user) => user.name === name);

function loginEdit(user: User, needsPassword: boolean): PlanEdit {
  const login = { password: true, ...(needsPassword && { needsPassword }) };
  // The plan need not declare root.
  return (text, { access }) =>
    access.users.some(({ name }) => name === user.name)
      ? withLogin(text, user.name, login)
      : withUser(text, { ...user, ...login });
}

async function saveInKit(
  workspace: Workspace,
  name: string,
  password: string,
  edit: PlanEdit,
  setInStore?: () => Promise<void>,
): Promise<void> {
  const { dir } = workspace;
  await changePlan(workspace, {
    edit,
    scope: { users: [name], endsAccess: true },
    async prepare() {
      await setInStore?.();
      await writePasswordFile(dir, name, password);
    },
  });
}

/** Gives a kit the password that the store already has, if the kit needs or has one. Needs DIR's lock. */
export async function keepPasswordInKit(workspace: Workspace, name: string, password: string): Promise<void> {
  const user = findKitUser(workspace.plan, name);
  if (user === undefined) return;
  const isNeeded = await signsInByPasswordOnly(workspace);
  if (isNeeded || user.password) await saveInKit(workspace, name, password, loginEdit(user, isNeeded));
}

/** @returns the user's roles in the store @throws WizardError `not-running`, `no-such-user`, `answer-refused` */
async function requirePasswordUser(workspace: Workspace, name: string): Promise<readonly string[]> {
  const planned = findPlannedUser(workspace.plan, name);
  const observed = await observeStore(workspace, { users: [name], roles: [] });
  if ('unknown' in observed)
    throw new WizardError('not-running', `the password was not changed: ${observed.unknown}`, {
      hint: [{ text: 'to check the cluster', command: ['status'] }],
    });
  const isOfPortal = planned === undefined ? observed.records?.has(name) : planned.key === 'portal';
  // A password would outlast the user's devices, and their account at the provider.
  if (isOfPortal && !planned?.password && !(await currentAdoptedUsers(workspace.dir)).includes(name))
    throw new WizardError('answer-refused', `${quoteIfNeeded(name)} signs in through the portal, and has no password`, {
      hint: [{ text: 'for a client that needs one', command: ['user', 'add', 'NAME', '--role', 'ROLE', '--password'] }],
    });
  const roles = observed.store.users.get(name);
  if (roles !== undefined) return roles;
  throw new WizardError('no-such-user', `the store has no user ${quoteIfNeeded(name)}`, {
    hint: [
      planned === undefined
        ? { text: 'to show all users', command: ['user', 'list'] }
        : { text: "to add the plan's users", command: ['access', 'apply'] },
    ],
  });
}

async function change(workspace: Workspace, name: string, password: string): Promise<PasswordChange> {
  const { plan, dir, signal, now } = workspace;
  await tryAsRoot(workspace, ({ auth }, late) => settlePendingLogin(auth, dir, late));
  const roles = await requirePasswordUser(workspace, name);
  const planned = findPlannedUser(plan, name);
  const kitUser = findKitUser(plan, name);
  const edit = kitUser && loginEdit(kitUser, await signsInByPasswordOnly(workspace));

  const file = kitUser && join(dir, kitFiles(name).password);
  const previous = file && (await readPassword(file));

  // The store comes first, because it may refuse. Only the plan can restore a user whose recreation is interrupted.
  const mayRecreate = planned !== undefined;
  const setInStore = () =>
    withRootClient(plan, dir, ({ auth }) => setPassword(auth, { user: name, password, mayRecreate }, dir, signal));
  await (edit === undefined ? setInStore() : saveInKit(workspace, name, password, edit, setInStore));
  // `apply` would end a password that is in a file, but not in the plan.
  if (edit === undefined && planned !== undefined) await moveToRetired(dir, kitFiles(name).password, now());
  // Completes an interrupted recreation.
  if (planned !== undefined && roles.length === 0)
    await withRootClient(plan, dir, (client) =>
      updateGrants(client, { plan, dir, signal, now: now() }, { level: 'add', users: [name] }),
    );
  await ensureHistory(workspace);
  await openHistoryFile(dir).record([{ kind: 'password-replaced', user: name, by: currentUsername() }], now());

  const probes = [newPasswordProbe(name, password)];
  if (previous && previous !== password) probes.push(oldPasswordProbe(name, previous));
  return { password, file, verifications: await probeMembers(workspace, probes) };
}

/**
 * Replaces a password in the store and in the user's client kit, and tries it at every member. Safe to repeat.
 * @param password a valid one
 * @throws WizardError `not-running`, `no-such-user`, `answer-refused`, `unverified`, `busy` · ClusterError
 */
export const changePassword = (
  workspace: Workspace,
  name: string,
  password = generatePassword(),
): Promise<PasswordChange> =>
  withLock(workspace.dir, { signal: workspace.signal }, () => change(workspace, name, password));
