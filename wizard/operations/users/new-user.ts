// Turns a request for a user into that user's entry in the plan. Pure.

import { isDeepStrictEqual } from 'node:util';
import { type ApplicationName, applicationNames, applications, isGatewayUser } from '../../plan/applications.ts';
import type { PlanPermission } from '../../plan/permissions.ts';
import { invitedUsersOf, type Plan, rootUserAndRole, type User } from '../../plan/plan.ts';
import { rolePresets } from '../../plan/presets.ts';
import { userNameRule } from '../../plan/rules.ts';
import { endDatesOf, grantExpiry, namesEndDate } from '../../plan/until.ts';
import type { NextStep } from '../../util/errors/hints.ts';
import { command } from '../../util/errors/hints.ts';
import { usageError } from '../../util/errors/usage.ts';
import { quoteIfNeeded, quoteValue } from '../../util/format.ts';
import { AccessDecision } from './decision.ts';
import { refuseEndedAccess } from './end-dates.ts';
import { resolveRoles } from './own-role.ts';
import { invalidAnswerError } from './refusals.ts';
import type { AccessState } from './state.ts';

/** The roles of one user, with the end dates of those that have one. Without `until`, an existing user keeps theirs. */
export interface UserGrants extends Pick<User, 'roles' | 'until'> {
  /**
   * Set if the command does not name these roles.
   * - `model`: they are copied from another user. They are granted, but extend none that the user has.
   * - `user`: the user has them in the plan, and the command leaves them as they are in the store.
   */
  readonly takenFrom?: 'model' | 'user';
}

export interface UserRequest {
  readonly name: string;
  readonly roles: readonly string[];
  readonly permissions: readonly PlanPermission[];
  /** By user, the access to give instead of `roles` and `until`. */
  readonly grants?: ReadonlyMap<string, UserGrants> | undefined;
  readonly application?: ApplicationName | undefined;
  readonly until?: string | undefined;
  /** Deletes the end dates of an existing user. */
  readonly isPermanent?: boolean;
  /** The user's password, or true to generate one. */
  readonly password?: boolean | string;
  readonly longLived?: boolean;
  /** Writes the kit although auth is disabled. */
  readonly beforeAuth?: boolean | undefined;
}

/** Suggests `quorate monitoring` to an administrator who tries to add Prometheus as a user. */
export const monitoringSteps = (name: string): readonly NextStep[] =>
  /prometheus/i.test(name)
    ? [{ text: "for Prometheus's certificate and settings", command: ['monitoring', 'FOLDER'] }]
    : [];

/**
 * Parses the value of `--for`. `app` means the user's own application, as in `quorate init`, and gives undefined. It
 * throws `usage` if the application is unknown.
 */
export function parseApplication(given: string | undefined): ApplicationName | undefined {
  const application = applicationNames.find((name) => name === given);
  if (application !== undefined || given === undefined || given === 'app') return application;
  throw usageError(`${quoteValue(given)} is not one of ${applicationNames.join(', ')}`, [
    ...monitoringSteps(given),
    { text: 'other HTTP clients use --for http, and gRPC clients an ordinary kit; for an end date, use --until' },
  ]);
}

/**
 * Adds the application's usual access to a request that names none. An existing user keeps their roles, and only gets
 * the application's files.
 */
function withUsualAccess({ access }: Plan, request: UserRequest): UserRequest {
  const { name, roles, permissions, application } = request;
  if (application === undefined || roles.length + permissions.length > 0) return request;
  const known = access.users.find((user) => user.name === name);
  if (known !== undefined) return { ...request, roles: known.roles };
  if (application === 'http')
    throw usageError('an HTTP client needs permissions', 'add --read PREFIX, --readwrite PREFIX or --role ROLE');
  const preset = rolePresets[application];
  if (preset === undefined) return { ...request, roles: [rootUserAndRole] };
  const role = access.roles.find((each) => each.name === application);
  if (isDeepStrictEqual(role?.permissions, preset.permissions)) return { ...request, roles: [application] };
  return { ...request, permissions: preset.permissions };
}

function asksForAccess({ roles, permissions, grants }: UserRequest, name: string): boolean {
  const own = grants?.get(name);
  return own === undefined ? roles.length + permissions.length > 0 : own.takenFrom !== 'user';
}

/**
 * Returns the roles to grant in the store. A command that names no access grants an existing user nothing, because
 * a role may have been revoked with etcdctl. It only completes an interrupted run, which may have created the user without
 * the application's usual role.
 */
function rolesToGrant(decision: AccessDecision, request: UserRequest, { name, roles }: User): readonly string[] {
  const { state } = decision;
  const { store, log } = state.facts;
  const isInStore = state.unreachable === undefined ? store.users.has(name) : log.users.get(name)?.claim !== undefined;
  const isExisting = decision.user(name) !== undefined && isInStore;
  if (!isExisting || asksForAccess(request, name)) return roles;
  if (request.application === undefined || log.users.get(name)?.claim !== undefined) return [];
  const preset = rolePresets[request.application];
  if (preset === undefined)
    return request.application === 'kubernetes' ? roles.filter((role) => role === rootUserAndRole) : [];
  return roles.filter((role) => isDeepStrictEqual(decision.role(role)?.permissions, preset.permissions));
}

export const haveSameRoles = (one: Pick<User, 'roles'>, other: Pick<User, 'roles'>): boolean =>
  isDeepStrictEqual(one.roles.toSorted(), other.roles.toSorted());

/** Throws `answer-refused` if the name is not a valid user name. */
export function requireValidName(name: string): void {
  const finding = userNameRule(name);
  if (finding === undefined) return;
  const byHand =
    'for a client whose certificate has this name, use etcdctl user add --no-password and etcdctl user grant-role';
  const hint = finding.hint ?? 'choose another name';
  throw invalidAnswerError(finding.what, /[ :]/.test(name) ? `${hint}; ${byHand}` : hint);
}

/**
 * Merges the requested entry with the plan's entry for that user, if there is one. It throws `answer-refused` if the
 * existing user conflicts with the request.
 */
export function mergeUser(known: User | undefined, user: User): User {
  if (known === undefined) return user;
  // An existing client that has only its own certificate now gets a kit.
  if (known.key === 'existing' && (known.roles.length === 0 || haveSameRoles(known, user)))
    return { until: known.until ?? {}, ...(known.prefix && { prefix: known.prefix }), ...user };
  return updateKnownUser(known, user);
}

/**
 * Updates an existing user's entry. A repeated command may only change end dates, or complete the kit for an
 * application.
 */
function updateKnownUser(known: User, user: User): User {
  const { name, application, until } = user;
  const exists = `the plan already has the user ${name}`;
  if (user.password && !known.password && !isGatewayUser(user))
    throw invalidAnswerError(`${exists}, without a password`, `to set one: ${command('user passwd', name)}`);
  if (user.longLived && !known.longLived)
    throw invalidAnswerError(exists, `add "longLived: true" to the entry in the plan, then run ${command('apply')}`);
  if (!haveSameRoles(known, user))
    throw invalidAnswerError(
      `${exists}, with the roles ${known.roles.join(', ') || 'none'}`,
      `${command('user grant')} and ${command('user revoke')} change them`,
    );
  const dated = until === undefined ? known : { ...known, until };
  if (application === undefined || application === known.application) return dated;
  if (known.application !== undefined)
    throw invalidAnswerError(`${exists}, for ${known.application}`, 'choose another name');
  return { ...dated, application, password: known.password || user.password };
}

/** Throws `answer-refused` if the user was invited, and so gets kits from the portal. */
function refuseInvitedUser(plan: Plan, name: string): void {
  if (!invitedUsersOf(plan).some((user) => user.name === name)) return;
  throw invalidAnswerError(
    `${name} was invited, and gets client kits from the portal`,
    `for another person, choose another name. For another device: ${command('invite', name)}; for another role: ${command('user grant', name, 'ROLE')}`,
  );
}

/**
 * Decides the changes for `user add`. Several users share one role, which is named after the first.
 * @param fields - Further fields for each user's entry.
 */
export function decideNewUsers(
  state: AccessState,
  request: UserRequest,
  names: readonly string[],
  fields: Partial<User>,
): AccessDecision {
  const { application, until, password, longLived } = request;
  const decision = new AccessDecision(state);
  const requested = resolveRoles(decision, withUsualAccess(state.plan, request));
  for (const name of names) {
    requireValidName(name);
    if (name === rootUserAndRole) throw invalidAnswerError('the user root always exists', 'choose another name');
    refuseInvitedUser(state.plan, name);
    const dates = namesEndDate(request) && { until: endDatesOf(requested, until) };
    const { takenFrom, ...grants }: UserGrants = request.grants?.get(name) ?? { roles: requested, ...dates };
    const user: User = {
      name,
      ...grants,
      ...(longLived && { longLived }),
      ...(application && { application }),
      password: Boolean(password) || usesGateway(request),
      ...fields,
    };
    const entry = mergeUser(decision.user(name), user);
    const isAsked = asksForAccess(request, name);
    for (const role of isAsked ? entry.roles : [])
      refuseEndedAccess(state, name, `the role ${quoteIfNeeded(role)}`, grantExpiry(entry, role));
    decision.putUser(entry, rolesToGrant(decision, request, entry));
    decision.kits.set(name, user);
    if (user.until !== undefined && takenFrom !== 'model') decision.redated.set(name, isAsked ? user.roles : []);
  }
  return decision;
}

export const usesGateway = ({ application }: UserRequest): boolean =>
  application !== undefined && applications[application].usesGateway === true;
