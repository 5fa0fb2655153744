// Finds out what will revoke a role at its end date. Neither engine has grants that expire, so the portal or upkeep has
// to do it.

import { openHistoryFile } from '../../access/history/file.js';
import { activeGrants } from '../../access/history/grants.js';
import { isPortalRunning } from '../../access/records/synchronize.js';
import type { DeclaredAccess } from '../../access/users-and-roles.js';
import type { Session } from '../../dir/session.js';
import { readUpkeepResults } from '../../dir/upkeep-record.js';
import { type NextStep, renderHint } from '../../errors/hints.js';
import { backupSettings, hasHostUpkeep, type Plan } from '../../plan/plan.js';
import { formatEndDate, grantExpiry, parseExpiry } from '../../plan/until.js';
import { formatNames, pluralize } from '../../util/format.js';
import type { Workspace } from '../../workspace.js';
import { hasRun } from '../member-state/has-run.js';
import { observeTimerRun } from './last-run.js';
import { hasTimer, isTimerActive } from './timer.js';

export interface EndDate {
  readonly user: string;
  readonly role: string;
  /** The first moment without the role, in Unix milliseconds. */
  readonly endsAt: number;
  /**
   * When the date was applied to the cluster, in Unix milliseconds. Undefined if it is only in the plan, which neither
   * the portal nor the hosts read.
   */
  readonly appliedAt?: number;
}

const isApplied = ({ appliedAt }: EndDate): boolean => appliedAt !== undefined;

export const endDateKey = ({ user, role, endsAt }: EndDate): string => JSON.stringify([user, role, endsAt]);

export const plannedEndDates = ({ users }: Pick<DeclaredAccess, 'users'>): readonly EndDate[] =>
  users.flatMap((user) =>
    user.roles.flatMap((role) => {
      const until = grantExpiry(user, role);
      return until === undefined ? [] : { user: user.name, role, endsAt: parseExpiry(until) };
    }),
  );

const upcoming = (dates: readonly EndDate[], now: Date): EndDate[] =>
  dates.filter(({ endsAt }) => endsAt > now.getTime()).sort((a, b) => a.endsAt - b.endsAt);

/** Lists the future end dates in the plan and in DIR's access history, starting with the earliest. */
export async function listEndDates(plan: Plan, { dir, now }: Pick<Session, 'dir' | 'now'>): Promise<EndDate[]> {
  const applied = activeGrants(await openHistoryFile(dir).read()).flatMap(({ user, role, until, from }) =>
    until === undefined ? [] : { user, role, endsAt: Date.parse(until), appliedAt: Date.parse(from) },
  );
  const unique = new Map([...plannedEndDates(plan.access), ...applied].map((date) => [endDateKey(date), date]));
  return upcoming([...unique.values()], now());
}

/** What revokes roles at their end dates. */
export interface Enforcers {
  readonly portal: 'running' | 'stopped' | 'none';
  readonly hasHostUpkeep: boolean;
  /** The hours between the scheduled runs of `quorate upkeep`. Undefined if it is not scheduled. */
  readonly upkeepHours: number | undefined;
  /** Whether the cluster is known to have run. Until then, the first run of upkeep would fail. */
  readonly hasRun: boolean;
}

async function isUpkeepScheduled({ plan, dir, now }: Workspace): Promise<boolean> {
  if (await hasTimer(plan, dir))
    return (await isTimerActive(plan)) && (await observeTimerRun(plan, dir)).kind !== 'not run';
  // A recent run without a terminal is the only evidence of cron, or of another administrator's timer.
  const { grants } = await readUpkeepResults(dir);
  if (grants === undefined || grants.manualOnly === true) return false;
  return now().getTime() - Date.parse(grants.ranAt) < 2 * backupSettings(plan).everyHours * 3_600_000;
}

export async function observeEnforcers(workspace: Workspace, hasRunningPortal: boolean): Promise<Enforcers> {
  const { plan } = workspace;
  const idlePortal = plan.portal === undefined ? 'none' : 'stopped';
  return {
    portal: hasRunningPortal ? 'running' : idlePortal,
    hasHostUpkeep: hasHostUpkeep(plan),
    upkeepHours: (await isUpkeepScheduled(workspace)) ? backupSettings(plan).everyHours : undefined,
    hasRun: await hasRun(workspace),
  };
}

export const scheduleUpkeep = ['upkeep', '--install'] as const;

/** End dates that nothing will enforce. */
export interface EnforcementGap {
  readonly what: string;
  readonly steps: readonly NextStep[];
  /** Whether scheduling upkeep now would close the gap. */
  readonly needsScheduler: boolean;
}

const usersOf = (dates: readonly EndDate[]): string => formatNames([...new Set(dates.map(({ user }) => user))]);

function describeUnenforced(first: EndDate, dates: readonly EndDate[]): string {
  const users = usersOf(dates);
  const day = formatEndDate(new Date(first.endsAt).toISOString());
  return dates.every(({ endsAt }) => endsAt === first.endsAt)
    ? `nothing enforces the end date of ${users} (${day})`
    : `nothing enforces the end dates of ${users} (the first is ${day})`;
}

/** @param dates - Sorted, starting with the earliest. */
export function findEnforcementGap(dates: readonly EndDate[], enforcers: Enforcers): EnforcementGap | undefined {
  if (enforcers.upkeepHours !== undefined) return undefined;
  const enforcesApplied = enforcers.portal === 'running' || enforcers.hasHostUpkeep;
  const unenforced = dates.filter((date) => !isApplied(date) || !enforcesApplied);
  const [first] = unenforced;
  if (first === undefined) return undefined;
  const what = describeUnenforced(first, unenforced);
  if (enforcesApplied) {
    const text = enforcers.hasRun ? 'apply the plan to the cluster' : 'once the cluster runs, apply the plan to it';
    return { what, steps: [{ text, command: ['access', 'apply'] }], needsScheduler: false };
  }
  const areApplied = unenforced.every(isApplied);
  const needsScheduler = enforcers.hasRun || areApplied;
  const schedule = needsScheduler ? 'schedule upkeep' : 'once the cluster runs, schedule upkeep';
  const text = areApplied && enforcers.portal === 'stopped' ? `start the portal, or ${schedule}` : schedule;
  return { what, steps: [{ text, command: scheduleUpkeep }], needsScheduler };
}

function describeEnforcer({ portal, hasHostUpkeep, upkeepHours = 0 }: Enforcers, dates: readonly EndDate[]): string {
  const revokes = `revokes the ${dates.length === 1 ? 'role' : 'roles'} of ${usersOf(dates)}`;
  const areApplied = dates.every(isApplied);
  if (areApplied && portal === 'running') return `the portal ${revokes} at the end date, if it is running then`;
  if (areApplied && hasHostUpkeep) return `the hosts' upkeep ${revokes} within an hour after the end date`;
  return `upkeep ${revokes} on its first run after the end date; it runs every ${pluralize(upkeepHours, 'hour')}`;
}

export interface Enforcement {
  readonly gap: EnforcementGap | undefined;
  /** What revokes the roles if there is no gap, and what the revocation does not end. */
  readonly notes: readonly string[];
}

export async function observeEnforcement(workspace: Workspace, dates: readonly EndDate[]): Promise<Enforcement> {
  const { plan, engine } = workspace;
  const enforcers = await observeEnforcers(workspace, await isPortalRunning(plan, workspace));
  const gap = findEnforcementGap(dates, enforcers);
  const notes = gap === undefined ? [describeEnforcer(enforcers, dates)] : [];
  if (!engine.closesRevokedConnections)
    notes.push('watches that are open at the end date continue until their connection closes, or the members restart');
  return { gap, notes };
}

export const enforcementWarning = ({ what, steps }: EnforcementGap): string => `${what}; ${renderHint(steps)}`;

/** Warns of end dates that are applied to a cluster without DIR, which has neither upkeep nor a portal. */
export function warnOfEndDatesWithoutDir({ report, now }: Session, declared: DeclaredAccess): void {
  const dates = upcoming(plannedEndDates(declared), now());
  const [first] = dates;
  if (first !== undefined) report.warn(`${describeUnenforced(first, dates)}; repeat this command after that date`);
}

/** Reports what will revoke this user's roles at their end dates, or warns if nothing will. */
export async function explainGrantExpiry(workspace: Workspace, user: string): Promise<void> {
  const dates = (await listEndDates(workspace.plan, workspace)).filter((date) => date.user === user);
  if (dates.length === 0) return;
  const { gap, notes } = await observeEnforcement(workspace, dates);
  for (const note of notes) workspace.report.say(note);
  if (gap !== undefined) workspace.report.warn(enforcementWarning(gap));
}
