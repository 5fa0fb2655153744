// Keeps the history in sync with the store. It records what is observed there, so it is complete after an interrupted
// command, a restore, or a change with etcdctl.

import type { EtcdClient } from '#cluster';
import { currentUsername } from '#pki';
import {
  type AccessHistory,
  type GrantSource,
  type NewAccessEvent,
  unknownAuthor,
} from '../../access/history/events.js';
import { openHistoryFile } from '../../access/history/file.js';
import { activeGrants, groupByUser, isOverdue, type RoleGrant } from '../../access/history/grants.js';
import { readRolesOfUsers } from '../../access/live.js';
import { type Plan, type User, usersOf } from '../../plan/plan.js';
import { grantExpiry, parseExpiry } from '../../plan/until.js';
import { expireGrants, reconcileRequestedUsers } from '../../portal/records/enforce.js';
import { isFromAccessRequest, listPortalUsers, type PortalUser } from '../../portal/records/people.js';
import { noRevocations } from '../../portal/records/revocations.js';
import { readRoster } from '../../portal/records/roster.js';
import { hasPortal, synchronizeHistory, withPortalRecords } from '../../portal/records/synchronize.js';

export interface GrantsJob {
  readonly plan: Plan;
  readonly dir: string;
  readonly now: Date;
  readonly signal: AbortSignal;
  /** The users whom the command has changed; by default all. */
  readonly names?: readonly string[];
  /** Whether it runs without an administrator, so that it is not the author of what it observes. */
  readonly isUnattended?: boolean;
}

/** One user, as the plan, the portal, the store and the history have them. */
interface Observed {
  readonly user: string;
  readonly planned: User | undefined;
  readonly person: PortalUser | undefined;
  /** Undefined if the store lacks the user. */
  readonly held: readonly string[] | undefined;
  readonly open: readonly RoleGrant[];
  /** The author of changes that the plan explains. */
  readonly by: string;
}

function originOf(
  { planned, person, by }: Observed,
  role: string,
): { source: GrantSource; by: string; until?: string } {
  if (planned?.roles.includes(role)) {
    const until = grantExpiry(planned, role);
    return { source: 'plan', by, ...(until !== undefined && { until: new Date(parseExpiry(until)).toISOString() }) };
  }
  const isOfGroup = person !== undefined && !isFromAccessRequest(person) && person.roles.includes(role);
  return isOfGroup ? { source: 'sign-in', by: 'single sign-on' } : { source: 'store', by: unknownAuthor };
}

function changesOf(observed: Observed, now: Date): NewAccessEvent[] {
  const { user, planned, person, held = [], open, by } = observed;
  const gains = held.flatMap((role): NewAccessEvent[] => {
    const [grant, origin] = [open.find((each) => each.role === role), originOf(observed, role)];
    const hasNewTerms = origin.source === 'plan' && (grant?.source !== 'plan' || grant.until !== origin.until);
    return grant === undefined || hasNewTerms ? [{ kind: 'granted', user, role, ...origin }] : [];
  });
  const isIntended = ({ role }: RoleGrant): boolean => !planned?.roles.includes(role) && !person?.roles.includes(role);
  // `expireGrants` records the end of an overdue grant, also if another step has revoked the role.
  const losses = open
    .filter((grant) => !held.includes(grant.role) && !isOverdue(grant, now))
    .map(
      (grant): NewAccessEvent => ({
        kind: 'revoked',
        user,
        role: grant.role,
        by: isIntended(grant) ? by : unknownAuthor,
      }),
    );
  return [...losses, ...gains];
}

async function observe(
  client: EtcdClient,
  job: GrantsJob,
  history: AccessHistory,
  hasBegun: boolean,
): Promise<NewAccessEvent[]> {
  const { plan, dir, signal, names, isUnattended } = job;
  // The first run records all users, without knowing who granted their existing roles.
  const live = await readRolesOfUsers(client, hasBegun ? names : undefined, signal);
  const authorOf = (user: string): string =>
    isUnattended !== true && (hasBegun || names?.includes(user)) ? currentUsername() : unknownAuthor;
  const people = (await hasPortal(plan, dir))
    ? await withPortalRecords(plan, dir, (_records, store) => listPortalUsers(store))
    : [];
  const byName = <Item extends { name: string }>(items: readonly Item[]) =>
    new Map(items.map((each) => [each.name, each]));
  const [planned, persons, open] = [byName(usersOf(plan)), byName(people), groupByUser(activeGrants(history))];
  return [...new Set([...live.keys(), ...(names ?? open.keys())])].flatMap((user) =>
    changesOf(
      {
        user,
        planned: planned.get(user),
        person: persons.get(user),
        held: live.get(user),
        open: open.get(user) ?? [],
        by: authorOf(user),
      },
      job.now,
    ),
  );
}

export interface GrantsOutcome {
  readonly expired: readonly NewAccessEvent[];
  /** Users of approved requests whose roles were set as the history has them. */
  readonly reconciled: readonly string[];
}

/**
 * Revokes expired grants, restores approved requests, and records the roles that users have now.
 * @throws ClusterError
 */
export async function updateGrants(client: EtcdClient, job: GrantsJob): Promise<GrantsOutcome> {
  const { plan, dir, now } = job;
  const file = openHistoryFile(dir);
  const hasBegun = await file.exists();
  let { history } = await synchronizeHistory(plan, dir);
  const { length: known } = history;
  const revocations = { ...noRevocations, users: (await readRoster(plan, dir, now)).removed };
  const reconciled = (await hasPortal(plan, dir))
    ? await withPortalRecords(plan, dir, (_records, store) => reconcileRequestedUsers(store, history, revocations, now))
    : [];
  // Before grants expire: the plan may have extended one.
  history = await file.record(await observe(client, job, history, hasBegun), now);
  const expired = await expireGrants(client, history, now);
  history = await file.record(expired, now);
  if (history.length > known) await synchronizeHistory(plan, dir);
  return { expired, reconciled };
}
