// Decides the access of new users who are described by another user, or by the rows of a file. Pure.

import { reportAccess } from '../../access/desired/report.ts';
import { invitedUsersOf, rootUserAndRole } from '../../plan/plan.ts';
import { activeRoles, earlierEndDate, endDatesOf, hasPassed, namesEndDate, toPlanExpiry } from '../../plan/until.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { didYouMean } from '../../util/nearest.ts';
import { findLaterDecision, givesAccess, type Invitee, withFirstEndDate } from './invitees.ts';
import type { UserGrants } from './new-user.ts';
import { invalidAnswerError } from './refusals.ts';
import type { AccessState } from './state.ts';

/**
 * Returns the roles that a user has now, with their end dates.
 * @param limit - The latest end date for the copies. It extends none of them.
 * @throws {@link WizardError} `answer-refused` if there are none, or the plan lacks one.
 */
export function grantsLike({ plan, facts, unreachable }: AccessState, model: string, limit?: string): UserGrants {
  const [report] = reportAccess(facts, unreachable === undefined, [model]);
  if (report === undefined) {
    const hint = didYouMean(model, [...(facts.plan?.users.keys() ?? [])]) ?? `${command('user list')} shows all users`;
    throw invalidAnswerError(`there is no user ${quoteIfNeeded(model)}`, hint);
  }
  const held = report.grants.filter(
    ({ state, until }) => ['active', 'unverified'].includes(state) && !hasPassed(until, facts.now),
  );
  const instead = 'name the access with --role, --read or --readwrite';
  if (held.length === 0) throw invalidAnswerError(`${model} has no role`, instead);
  const unplanned = held.find(
    ({ role }) => role !== rootUserAndRole && !plan.access.roles.some(({ name }) => name === role),
  );
  if (unplanned !== undefined)
    throw invalidAnswerError(
      `${model} has the role ${quoteIfNeeded(unplanned.role)}, which is not in the plan`,
      instead,
    );
  const dates = held.flatMap(({ role, until }) =>
    Object.entries(endDatesOf([role], earlierEndDate(until && toPlanExpiry(until), limit))),
  );
  const roles = held.map(({ role }) => role);
  return { roles, ...(dates.length > 0 && { until: Object.fromEntries(dates) }), takenFrom: 'model' };
}

/**
 * Checks whether a role of the row has expired, or has left the store after the user was added. The history has a
 * claim only once the store has had the user's roles, so an interrupted run is not mistaken for that.
 */
function findLostRole({ facts }: AccessState, { name, roles }: Invitee): string | undefined {
  const planned = facts.plan?.users.get(name);
  if (planned === undefined) return undefined;
  const held = facts.log.users.get(name)?.claim === undefined ? undefined : facts.store.users.get(name);
  const lost = roles.find((role) => !activeRoles(planned, facts.now).includes(role) || held?.includes(role) === false);
  return lost && `no longer has the role ${quoteIfNeeded(lost)}`;
}

export interface RowChoice {
  readonly grants: ReadonlyMap<string, UserGrants>;
  readonly skipped: readonly { readonly name: string; readonly reason: string }[];
}

/**
 * Chooses the rows of a file that undo no later decision about their user, since the file may be old.
 * @param revoked - The users whose kit is revoked.
 * @throws {@link WizardError} `answer-refused` if new users lack a role.
 */
export function chooseRows(state: AccessState, rows: readonly Invitee[], revoked: readonly string[]): RowChoice {
  const { plan, facts } = state;
  const invited = new Set(invitedUsersOf(plan).map(({ name }) => name));
  const reasonToSkip = (row: Invitee): string | undefined => {
    if (invited.has(row.name)) return 'was invited, and gets kits from the portal';
    if (revoked.includes(row.name)) return 'has a revoked kit';
    return findLaterDecision(state, row, undefined) ?? findLostRole(state, row);
  };
  const grants = new Map<string, UserGrants>();
  const skipped: RowChoice['skipped'][number][] = [];
  for (const row of rows.map((each) => withFirstEndDate(state, each))) {
    const { name, until } = row;
    const reason = reasonToSkip(row);
    const roles = givesAccess(row) ? row.roles : (facts.plan?.users.get(name)?.roles ?? []);
    if (reason !== undefined) skipped.push({ name, reason });
    else if (!givesAccess(row)) grants.set(name, { roles, takenFrom: 'user' });
    else grants.set(name, { roles, ...(namesEndDate(row) && { until: endDatesOf(roles, until) }) });
  }
  const lacking = [...grants].flatMap(([name, { roles }]) =>
    roles.length === 0 && !facts.plan?.users.has(name) ? name : [],
  );
  if (lacking.length > 0)
    throw invalidAnswerError(
      `these new users have no role: ${lacking.join(', ')}`,
      'fill in the column "role", or add --role ROLE',
    );
  return { grants, skipped };
}
