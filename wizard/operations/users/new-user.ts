// Turns what was asked for a user into their entry in the plan.

import { isDeepStrictEqual } from 'node:util';
import { signsIn } from '../../access/passwords.js';
import { withRootClient } from '../../client/client.js';
import { isAdopted } from '../../dir/adoption.js';
import { command } from '../../errors/hints.js';
import { usageError } from '../../errors/usage.js';
import { type ApplicationName, applicationNames, applications } from '../../plan/applications.js';
import type { PlanPermission } from '../../plan/permissions.js';
import { type Plan, type Role, rootUserAndRole, type User } from '../../plan/plan.js';
import { rolePresets } from '../../plan/presets.js';
import { endDatesOf } from '../../plan/until.js';
import { quoteValue } from '../../util/format.js';
import type { Workspace } from '../../workspace.js';
import { observeStore } from '../credentials/observe.js';
import { invalidAnswerError } from './add.js';
import { resolveRoles } from './own-role.js';

export interface UserRequest {
  readonly name: string;
  readonly roles: readonly string[];
  readonly permissions: readonly PlanPermission[];
  readonly application?: ApplicationName | undefined;
  readonly until?: string | undefined;
  /** Deletes the end dates of an existing user. */
  readonly isPermanent?: boolean;
  /** True generates one. */
  readonly password?: boolean | string;
  readonly longLived?: boolean;
}

/** `app` stands for the user's own application, as in `quorate init`. @throws WizardError `usage` */
export function parseApplication(given: string | undefined): ApplicationName | undefined {
  const application = applicationNames.find((name) => name === given);
  if (application !== undefined || given === undefined || given === 'app') return application;
  throw usageError(
    `${quoteValue(given)} is not one of ${applicationNames.join(', ')}`,
    'other gRPC clients use an ordinary kit; for an end date, use --until',
  );
}

/** An existing user keeps their roles, and only gets the application's files. */
function withUsualAccess({ access }: Plan, request: UserRequest): UserRequest {
  const { name, roles, permissions, application } = request;
  if (application === undefined || roles.length + permissions.length > 0) return request;
  const known = access.users.find((user) => user.name === name);
  if (known !== undefined) return { ...request, roles: known.roles };
  const preset = rolePresets[application];
  if (preset === undefined) return { ...request, roles: [rootUserAndRole] };
  const role = access.roles.find((each) => each.name === application);
  if (isDeepStrictEqual(role?.permissions, preset.permissions)) return { ...request, roles: [application] };
  return { ...request, permissions: preset.permissions };
}

/** While auth is disabled, no password is in use. @throws WizardError `answer-refused` */
async function requirePresentPassword({ plan, dir, signal }: Workspace, name: string, password: string): Promise<void> {
  if ((await withRootClient(plan, dir, ({ auth }) => signsIn(auth, name, password, signal))) !== false) return;
  throw invalidAnswerError(
    `the store already has a user ${name}, who does not sign in with this password; nothing was changed`,
    `check the password; to replace the one in use, first run ${command('user passwd', name, '--password-stdin')}`,
  );
}

/** The store does not reveal whether a user that Quorate did not create has a password. @throws WizardError `answer-refused` */
async function refuseReplacedPassword(
  workspace: Workspace,
  names: readonly string[],
  given: string | undefined,
): Promise<void> {
  const observed = await observeStore(workspace, { users: names, roles: [] });
  const wasAdopted = await isAdopted(workspace.dir);
  const mayHavePassword = (name: string): boolean => {
    const planned = workspace.plan.access.users.find((user) => user.name === name);
    return planned === undefined || (wasAdopted && !planned.password);
  };
  const taken = names.find((name) => 'store' in observed && observed.store.users.has(name) && mayHavePassword(name));
  if (taken === undefined) return;
  if (given !== undefined) return requirePresentPassword(workspace, taken, given);
  throw invalidAnswerError(
    `the store already has a user ${taken}, and the kit's password would replace any that it uses; nothing was changed`,
    'choose another name, give its present password with --password-stdin, or replace it with --password',
  );
}

/** Changes nothing. @param names all users who get such an entry */
export async function describeNewUser(
  workspace: Workspace,
  request: UserRequest,
  names: readonly string[] = [request.name],
): Promise<{ readonly user: User; readonly newRole: Role | undefined }> {
  const { name, application, until, isPermanent, password, longLived } = request;
  const { roles, newRole } = await resolveRoles(workspace, withUsualAccess(workspace.plan, request));
  const needsPassword = application !== undefined && applications[application].usesGateway === true;
  const given = typeof password === 'string' ? password : undefined;
  if (given !== undefined || (needsPassword && password !== true))
    await refuseReplacedPassword(workspace, names, given);
  const user: User = {
    name,
    roles,
    ...((until !== undefined || isPermanent) && { until: endDatesOf(roles, until) }),
    ...(longLived && { longLived }),
    ...(application && { application }),
    password: Boolean(password) || needsPassword,
  };
  return { user, newRole };
}
