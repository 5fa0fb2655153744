// Decides what an invitation changes in the plan.

import { isDeepStrictEqual } from 'node:util';
import type { AccessFacts } from '../../access/desired/facts.js';
import type { Owner } from '../../access/history/log.js';
import { synchronizePortal } from '../../access/records/synchronize.js';
import { requireIssuable } from '../../certificates/plan-edits.js';
import { type PlanEdit, previewPlanEdit } from '../../dir/plan-store.js';
import type { Session } from '../../dir/session.js';
import { command } from '../../errors/hints.js';
import { withGrants, withoutRole, withRole } from '../../plan/edit-text.js';
import type { PlanPermission } from '../../plan/permissions.js';
import { rootUserAndRole, type User } from '../../plan/plan.js';
import { userNameRule } from '../../plan/rules.js';
import { activeRoles, endDatesOf, grantExpiry, parseExpiry } from '../../plan/until.js';
import { quoteIfNeeded } from '../../util/format.js';
import { reopenWorkspace, type Workspace } from '../../workspace.js';
import { nameOwnedError, ownersOutsidePlan, refuseLookAlikes } from '../credentials/name-owner.js';
import { addUserToPlanText, invalidAnswerError, invalidUserError, requireUser } from './add.js';
import { resolveRoles, withProposedRole } from './own-role.js';
import { readAllAccess } from './roles.js';
import { findReplacedAccess, findUnjoinedUsers, type ReplacedAccess } from './unused-invitation.js';

export interface Invitee {
  readonly name: string;
  /** Without roles and permissions, an existing user keeps theirs. */
  readonly roles: readonly string[];
  /** They are given in a role of the user's own. */
  readonly permissions?: readonly PlanPermission[];
  /** When the access ends. Without it, an existing user keeps their end dates. */
  readonly until?: string | undefined;
  /** Deletes those end dates instead. */
  readonly isPermanent?: boolean;
}

export const givesAccess = ({ roles, permissions = [] }: Invitee): boolean => roles.length + permissions.length > 0;

const setsEndDate = ({ until, isPermanent }: Invitee): boolean => until !== undefined || isPermanent === true;

export interface InviteeChanges {
  /** It can be applied before or after `replaced` has ended. */
  readonly edit: PlanEdit;
  readonly replaced: readonly ReplacedAccess[];
}

/**
 * Validates the invitees before anything is changed.
 * @throws WizardError `answer-refused`
 */
export async function checkInvitees(session: Session, invitees: readonly Invitee[]): Promise<InviteeChanges> {
  const { dir } = session;
  const workspace = await reopenWorkspace(session);
  const { plan } = workspace;
  const view = await synchronizePortal(plan, dir, session.now());
  const owners = ownersOutsidePlan(plan, view);
  refuseLookAlikes(
    plan,
    invitees.map(({ name }) => name),
    owners,
  );
  const changing = invitees.filter((each) => givesAccess(each) || setsEndDate(each)).map(({ name }) => name);
  const unjoined = await findUnjoinedUsers(workspace, view, changing);
  const edits: PlanEdit[] = [];
  const replaced: ReplacedAccess[] = [];
  let facts: AccessFacts | undefined;
  for (const invitee of invitees) {
    const { name } = invitee;
    checkName(invitee, owners.get(name));
    if (!unjoined.has(name)) {
      edits.push(await planAddition(workspace, invitee, owners.has(name)));
      continue;
    }
    facts ??= await readAllAccess(workspace);
    const roles = givesAccess(invitee) ? invitee.roles : requireUser(plan, name).roles;
    const earlier = findReplacedAccess(plan, facts, name, roles);
    edits.push(await planReplacement(workspace, { ...invitee, roles }, earlier));
    replaced.push(earlier);
  }
  const edit: PlanEdit = (original, present) => edits.reduce((text, each) => each(text, present), original);
  await requireIssuable(dir, await previewPlanEdit(dir, edit, invalidUserError), workspace.now());
  return { edit, replaced };
}

/** For a new user, or another device of an existing one. */
async function planAddition(workspace: Workspace, invitee: Invitee, hasOtherOwner: boolean): Promise<PlanEdit> {
  const { name } = invitee;
  const planned = workspace.plan.access.users.find((user) => user.name === name);
  const { roles, newRole } = await resolveRoles(workspace, invitee);
  if (planned !== undefined) checkPlannedUser({ ...invitee, roles }, planned, workspace.now());
  if (roles.length === 0) {
    checkAnotherDevice(invitee, planned, hasOtherOwner);
    return (text) => text;
  }
  const ends = setsEndDate(invitee) && { until: endDatesOf(roles, invitee.until) };
  const user: User = { name, roles, ...ends, password: false, key: 'portal' };
  return (text, plan) => addUserToPlanText(withProposedRole(text, plan, newRole), plan, user);
}

/** Correcting a prefix must not make temporary access permanent, so a new role ends with the last of the old ones. */
function inheritEndDates(
  planned: User,
  roles: readonly string[],
  { lastEndDate }: ReplacedAccess,
): Readonly<Record<string, string>> {
  const dates = Object.values(planned.until ?? {}).sort((a, b) => parseExpiry(a) - parseExpiry(b));
  const last = dates.length === planned.roles.length ? (dates.at(-1) ?? lastEndDate) : undefined;
  return Object.fromEntries(
    roles.flatMap((role) => {
      const until = planned.roles.includes(role) ? grantExpiry(planned, role) : last;
      return until === undefined ? [] : [[role, until]];
    }),
  );
}

async function planReplacement(workspace: Workspace, invitee: Invitee, earlier: ReplacedAccess): Promise<PlanEdit> {
  const { deleted } = earlier;
  const { name } = invitee;
  const { roles, newRole } = await resolveRoles(workspace, invitee, deleted);
  const planned = requireUser(workspace.plan, name);
  const until = setsEndDate(invitee) ? endDatesOf(roles, invitee.until) : inheritEndDates(planned, roles, earlier);
  if (roles.length > 0 && activeRoles({ roles, until }, workspace.now()).length === 0)
    throw invalidAnswerError(
      `the access in the earlier invitation of ${name} has ended; nothing was changed`,
      'add --until DATE, or --until never',
    );
  return (original, plan) => {
    const text = withGrants(deleted.reduce(withoutRole, original), { name, roles, until });
    const reusesName = newRole !== undefined && deleted.includes(newRole.name);
    return reusesName ? withRole(text, newRole) : withProposedRole(text, plan, newRole);
  };
}

/** @param owner what decides the roles of an existing user with this name, if the plan does not */
function checkName(invitee: Invitee, owner: Owner | undefined): void {
  const { name } = invitee;
  const finding = userNameRule(name);
  if (finding !== undefined) throw invalidAnswerError(finding.what, finding.hint ?? 'choose another name');
  if (name === rootUserAndRole)
    throw invalidAnswerError("root can't be invited", 'quorate signs in as root with the kit in DIR');
  if (owner === 'sign-in' || (owner === 'request' && givesAccess(invitee))) throw nameOwnedError(name, owner);
}

/** An invitation neither restores nor changes the roles of a user who may have a kit. */
function checkPlannedUser(invitee: Invitee, planned: User, now: Date): void {
  const { name, roles } = invitee;
  if (planned.roles.length > 0 && activeRoles(planned, now).length === 0)
    throw invalidAnswerError(
      `${name} is a user whose roles have all ended; nothing was changed`,
      `to give them and their devices access again: ${command('user grant', name, 'ROLE')}; for another person, first ${command('user remove', name)}`,
    );
  if (roles.length > 0 && !isDeepStrictEqual(roles.toSorted(), planned.roles.toSorted()))
    throw invalidAnswerError(
      `the plan already has the user ${name}, with the roles ${planned.roles.join(', ') || 'none'}`,
      `for another person, choose another name; for more access: ${command('user grant', name, 'ROLE')}, or ${command('user grant', name, '--read', 'PREFIX')}`,
    );
  const ended = roles.find((role) => !activeRoles(planned, now).includes(role));
  if (ended !== undefined && setsEndDate(invitee))
    throw invalidAnswerError(
      `the role ${quoteIfNeeded(ended)} of ${name} has ended, and an invitation does not restore it; nothing was changed`,
      `for another device: ${command('invite', name)}; to restore the role: ${command('user grant', name, ended, '--until', 'DATE')}`,
    );
}

/** An invitation without roles is for another device of an existing user. */
function checkAnotherDevice(
  { name, until, isPermanent }: Invitee,
  planned: User | undefined,
  hasOtherOwner: boolean,
): void {
  if (planned === undefined && !hasOtherOwner)
    throw invalidAnswerError(
      `${name} is not in the plan yet, and needs a role`,
      `add --role ROLE; ${command('role list')} shows the roles, and ${command('role add')} creates one`,
    );
  if (until !== undefined || (isPermanent === true && planned?.until !== undefined))
    throw invalidAnswerError(
      `${name} is a user already, and another device changes no end date`,
      `leave out the date; to change it: ${command('user grant', name, 'ROLE', '--until', 'DATE')}`,
    );
}
