// `user grant` and `user revoke`, for the commands and the library. Both are safe to repeat, and the caller must hold
// DIR's lock.

import type { AccessFacts } from '../../access/desired/facts.ts';
import type { RoleReport } from '../../access/desired/report.ts';
import { heldRoles } from '../../access/difference.ts';
import { formatPermissionDifference, formatPermissions } from '../../access/format-keys.ts';
import { isOverdue } from '../../access/history/grants.ts';
import { type Probe, probeMembers } from '../../access/probes/members.ts';
import { readRolesAt, userRolesProbe } from '../../access/probes/users.ts';
import { refuted, type Verification } from '../../access/probes/verification.ts';
import { oweInDir } from '../../access/restarts/in-dir.ts';
import { inheritedEndDate, resultingAccess, type UserAccess } from '../../access/resulting.ts';
import { effectiveRolePermissions, effectiveUserPermissions } from '../../access/users-and-roles.ts';
import type { Reporter } from '../../dir/session.ts';
import {
  type EffectivePermissions,
  intersectPermissions,
  readRolePermissions,
  subtractPermissions,
  toEffectivePermissions,
  unionPermissions,
} from '../../members/client/permissions.ts';
import type { Workspace } from '../../members/workspace.ts';
import { certificateLimit } from '../../plan/enforcer.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { activeRoles, earlierEndDate, endsBefore, namesEndDate } from '../../plan/until.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames, quoteIfNeeded } from '../../util/format.ts';
import { requireVerifiedEnd } from '../credentials/unverified.ts';
import { type ConfirmShortening, commitDecision, requireInStore, type WrittenDecision } from './commit.ts';
import { decideGrant, decideRevocation, type GrantRequest, hasEndDatesFor } from './grant-decisions.ts';
import { findKitFault } from './issued-kit.ts';
import { requireNoPendingGrant } from './pending-grants.ts';
import { overlap, rightsIn, withoutStoredPermissions } from './prefixes.ts';
import { type AccessState, isPlanEnough, readStateOfUsers, requireStore, requireStoreOnceStarted } from './state.ts';

export interface GrantResult extends WrittenDecision {
  /** The earliest end date of what was granted, in the plan's format. */
  readonly until?: string | undefined;
  readonly verifications: readonly Verification[];
}

/**
 * Returns a probe that checks the user's permissions at a member.
 * @param findWrong - Receives what the member allows the user, and returns the permissions that are missing or left
 * over.
 */
function permissionsProbe(
  user: string,
  kind: 'granted' | 'revoked',
  findWrong: (allowed: EffectivePermissions) => EffectivePermissions,
): Probe {
  const enforced = userRolesProbe(user, kind, []);
  return {
    statement: enforced.statement,
    async run(at) {
      const roles = (await readRolesAt(at, user)) ?? [];
      const wrong = formatPermissions(findWrong(await readRolePermissions(at.root, roles, at.call.signal)));
      if (wrong.length === 0) return enforced.run(at);
      const verb = kind === 'granted' ? 'lacks' : 'still has';
      return refuted(`${user} ${verb} ${wrong.join(', ')}`, [{ command: ['user', 'show', user] }]);
    },
  };
}

/** Leaves out the role root, because every other role overlaps with it, and none can take its place. */
const requestedAccess = ({ store }: AccessFacts, { roles, permissions }: GrantRequest): EffectivePermissions =>
  roles
    .filter((role) => role !== rootUserAndRole)
    .map((role) => effectiveRolePermissions(store, role))
    .reduce(unionPermissions, rightsIn(permissions));

/**
 * Describes each of `roles` that gives some of the requested access, as in `read prefix /a/, through the role team`.
 */
function describeOverlaps(facts: AccessFacts, request: GrantRequest, roles: readonly RoleReport[]): readonly string[] {
  return roles.flatMap(({ role }) => {
    const common = intersectPermissions(effectiveRolePermissions(facts.store, role), requestedAccess(facts, request));
    const lines = formatPermissionDifference(common);
    return lines.length === 0 ? [] : `${lines.join(', ')}, through the role ${quoteIfNeeded(role)}`;
  });
}

/** Warns if the user keeps some of the requested access beyond the requested end date, through another role. */
export function warnOfIneffectiveEndDate(report: Reporter, { facts }: AccessState, request: GrantRequest): void {
  const longer = heldRoles(facts, request.user).filter(({ until }) => endsBefore(request.until, until));
  for (const kept of describeOverlaps(facts, request, longer))
    report.warn(`the end date has no effect on what ${request.user} has for longer: ${kept}`);
}

/**
 * Reads the access state. A request with permissions needs the store, if there is one, to find out who else holds the
 * user's roles.
 */
async function readState(
  workspace: Workspace,
  { user, permissions }: GrantRequest,
  endsAccess = false,
): Promise<AccessState> {
  const state = await readStateOfUsers(workspace, [user]);
  if (permissions.length > 0 && !isPlanEnough(state, { endsAccess })) requireStore(state);
  return state;
}

function extendsCertificate({ before, workspace }: WrittenDecision, name: string): boolean {
  const [earlier = Number.POSITIVE_INFINITY, later = Number.POSITIVE_INFINITY] = [before.plan, workspace.plan].map(
    (plan) => {
      const user = plan.access.users.find((each) => each.name === name);
      return user && certificateLimit(plan, user)?.getTime();
    },
  );
  return later > earlier;
}

/** The questions for an administrator at a terminal. */
export interface GrantPrompts {
  /** Returns the end date of new access, for a request without one. */
  readonly chooseEndDate?: (present: UserAccess) => Promise<string | undefined>;
  readonly confirmShortening?: ConfirmShortening | undefined;
}

/**
 * Grants roles or permissions to a user, and verifies them at every member.
 * @throws {@link WizardError} `answer-refused` if the grant is refused, or `not-running` if the store does not respond.
 */
export async function grantAccess(
  workspace: Workspace,
  request: GrantRequest,
  { chooseEndDate, confirmShortening }: GrantPrompts = {},
): Promise<GrantResult> {
  const { report } = workspace;
  const { user, roles, permissions } = request;
  const state = await readState(workspace, request);
  const needsDate = !namesEndDate(request) && !hasEndDatesFor(state, request);
  const usual = needsDate ? await (chooseEndDate ?? inheritedEndDate)(resultingAccess(state.facts, user)) : undefined;
  const decision = decideGrant(state, request, usual);
  await requireStoreOnceStarted(workspace, state);
  const result = requireInStore(await commitDecision(workspace, decision, { confirmShortening }));
  const until = earlierEndDate(...(decision.granted.get(user) ?? []).map((role) => decision.endDateOf(user, role)));
  if (extendsCertificate(result, user))
    report.say(`${user} has a new certificate, because the old one expires at the old end date; replace their kit`);
  if (result.isOnlyPlanned) return { ...result, until, verifications: [] };
  warnOfIneffectiveEndDate(report, result.after, request);
  const entry = result.workspace.plan.access.users.find(({ name }) => name === user);
  const fault = entry && (await findKitFault(result.workspace, entry));
  if (fault !== undefined) report.warn(`${fault}; ${command('doctor')} has the remedy`);
  const probes = roles.length === 0 ? [] : [userRolesProbe(user, 'granted', roles)];
  if (permissions.length > 0)
    probes.push(permissionsProbe(user, 'granted', (allowed) => subtractPermissions(rightsIn(permissions), allowed)));
  return { ...result, until, verifications: await probeMembers(result.workspace, probes) };
}

/** The requested roles that the user has lost at their end date, and that the plan still lists. */
function expiredRoles({ plan, facts }: AccessState, { user, roles }: GrantRequest): readonly string[] {
  const entry = plan.access.users.find(({ name }) => name === user);
  if (entry === undefined) return [];
  const active = activeRoles(entry, facts.now);
  return roles.filter((role) => entry.roles.includes(role) && !active.includes(role));
}

/** Whether the store has lost one of the roles without Quorate, as with etcdctl, so that nothing has closed its watches. */
const wasRevokedElsewhere = ({ facts }: AccessState, { user, roles }: GrantRequest): boolean =>
  (facts.log.users.get(user)?.open ?? []).some(
    (grant) =>
      roles.includes(grant.role) && !isOverdue(grant, facts.now) && !facts.store.users.get(user)?.includes(grant.role),
  );

function warnOfMissedAccess(
  report: Reporter,
  { before, after, difference }: WrittenDecision,
  request: GrantRequest,
): void {
  const { user, roles, permissions } = request;
  const had = effectiveUserPermissions(before.facts.store, user);
  const ended = expiredRoles(before, request);
  if (ended.length > 0) report.say(`the end date of ${formatNames(ended)} had passed already`);
  const absent = [
    ...roles
      .filter((role) => !before.facts.store.users.get(user)?.includes(role) && !ended.includes(role))
      .map((role) => `the role ${quoteIfNeeded(role)}`),
    ...formatPermissions(rightsIn(permissions.filter((each) => !overlap(had, rightsIn([each]))))),
  ];
  if (absent.length > 0) report.warn(`${user} did not have ${absent.join(', ')}`);
  // Roles often overlap, so that is a surprise only if the permission itself was to be revoked, or nothing was lost.
  const isExpected = permissions.length === 0 && difference.some(({ change }) => change === 'loses');
  for (const kept of describeOverlaps(after.facts, request, heldRoles(after.facts, user)))
    if (isExpected) report.say(`${user} keeps ${kept}`);
    else report.warn(`${user} still has ${kept}`);
}

/**
 * Revokes roles or permissions from a user, and verifies that at every member.
 * @throws {@link WizardError} `answer-refused` if the revocation is refused, or `not-running` if the store does not
 * respond.
 */
export async function revokeAccess(workspace: Workspace, request: GrantRequest): Promise<GrantResult> {
  const { user, roles, permissions } = request;
  const decision = decideRevocation(await readState(workspace, request, true), request);
  const held = heldRoles(decision.state.facts, user).flatMap(({ role }) => decision.permissionsInEffect(role));
  const lost = subtractPermissions(
    rightsIn(permissions),
    toEffectivePermissions(withoutStoredPermissions(held, permissions)),
  );
  const result = requireInStore(await commitDecision(workspace, decision, { endsAccess: true }));
  await requireNoPendingGrant(result.workspace, {
    subject: user,
    roles,
    permissions: rightsIn(permissions),
    heldIn: (access) => ({ roles: access.users.get(user) ?? [], permissions: effectiveUserPermissions(access, user) }),
  });
  if (result.isOnlyPlanned) return { ...result, verifications: [] };
  if (wasRevokedElsewhere(decision.state, request)) await oweInDir(result.workspace, [user], async () => {});
  warnOfMissedAccess(workspace.report, result, request);
  const probe =
    roles.length > 0
      ? userRolesProbe(user, 'revoked', roles)
      : permissionsProbe(user, 'revoked', (allowed) => intersectPermissions(allowed, lost));
  const verifications = await probeMembers(result.workspace, [probe]);
  return { ...result, verifications: await requireVerifiedEnd(result.workspace, verifications) };
}
