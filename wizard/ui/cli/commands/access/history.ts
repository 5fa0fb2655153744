import { dayMs } from '#pki';
import { eventColumns, grantColumns, keyAccessColumns, noteOn, toCsv } from '../../../../access/history/csv.ts';
import { type AccessHistory, unknownAuthor } from '../../../../access/history/events.ts';
import { describeEvent, describeRanges, noCredentialText } from '../../../../access/history/format.ts';
import { grantsFromHistory, type RoleGrant, wasHeldDuring } from '../../../../access/history/grants.ts';
import { explainUnknowns, findKeyAccess, type KeyAccess } from '../../../../access/history/permissions.ts';
import { withUnrecordedChanges } from '../../../../access/history/unrecorded.ts';
import { synchronizeHistory } from '../../../../access/records/synchronize.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { findUsersWithoutCredential } from '../../../../operations/credentials/lacking.ts';
import { observeStore } from '../../../../operations/credentials/observe.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { endOf, expiryRule } from '../../../../plan/until.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatNames, formatTimestamp, quoteIfNeeded, quoteValue } from '../../../../util/format.ts';
import { didYouMean } from '../../../../util/nearest.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { readPlan } from '../plan-file.ts';

/**
 * Returns the period that `--at` selects, in epoch milliseconds: a whole day in UTC, or a single moment. Without
 * `--at`, the period is unbounded. `now` selects what has not ended.
 */
function periodOf(given: Options<'access history'>, now: Date): readonly [start: number, end: number] {
  if (given.at === 'now') return [Number.MAX_SAFE_INTEGER, Number.POSITIVE_INFINITY];
  const at = given.at === 'today' ? now.toISOString().slice(0, 10) : given.at;
  if (at === undefined) return [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
  const finding = expiryRule(at);
  if (finding !== undefined) throw usageError(`--at: ${finding.what}`, finding.hint);
  const time = endOf(at).epochMilliseconds;
  return at.includes('T') ? [time, time + 1] : [time - dayMs, time];
}

export async function accessHistoryCommand(context: Context, given: Options<'access history'>): Promise<CommandResult> {
  const { terminal, dirState } = context;
  if (given.csv === true && given.json === true) throw usageError('--csv and --json exclude each other');
  if (given.key !== undefined && given.events === true) throw usageError('--key and --events exclude each other');
  if (given.at === 'now' && given.events === true) throw usageError('--at now excludes --events', 'use --at today');
  if (given.key === '') throw usageError('--key may not be empty');
  const [start, end] = periodOf(given, context.now());
  const plan = await readPlan(context);
  const { history: all, isComplete } = await synchronizeHistory(plan, dirState);
  if (!isComplete) terminal.warn('neither the store nor the portal can be read: recent portal events may be missing');
  if (all.length === 0)
    terminal.say(`nothing is recorded yet; while the cluster runs, ${command('apply')} records the present roles`);
  const observed = all.length === 0 ? all : await observeHistory(context, plan, all);
  const isSelected = ({ user }: { readonly user: string }): boolean => (given.user ?? user) === user;
  if (given.user !== undefined && !observed.some(isSelected) && all.length > 0) {
    const names = [...new Set(all.map(({ user }) => user))].filter((user) => user !== '');
    terminal.warn(
      `the history has no user ${quoteValue(given.user)}; ${didYouMean(given.user, names) ?? 'names are case-sensitive'}`,
    );
  }
  const asCsv = given.csv === true;
  if (given.events === true) {
    const history = all.filter(isSelected).filter(({ at }) => Date.parse(at) >= start && Date.parse(at) < end);
    const events = history.map((event) => ({ ...event, permissions: describeRanges(event) }));
    return {
      json: () => ({ events }),
      text: () => (asCsv ? terminal.bytes(toCsv(events, eventColumns)) : printEvents(terminal, events)),
    };
  }
  if (given.key !== undefined) {
    const grants = selectPeriod(terminal, findKeyAccess(observed, given.key).filter(isSelected), start, end);
    const present = grants.flatMap(({ user, to }) => (to === undefined ? user : []));
    const lacking = await findUsersWithoutCredential(openWorkspace(context, plan), present);
    const rows = grants.map((grant) => ({ ...grant, note: noteOn(grant, lacking) }));
    const ofLacking =
      lacking.size === 0 ? [] : [`${noCredentialText}, and so no access now: ${formatNames([...lacking])}`];
    return {
      json: () => ({ grants: rows.map(({ startedBy: _, note, ...grant }) => ({ ...grant, ...(note && { note }) })) }),
      text: () =>
        asCsv ? terminal.bytes(toCsv(rows, [...keyAccessColumns, 'note'])) : printKeyAccess(terminal, grants),
      footer: [...explainUnknowns(grants), ...ofLacking],
    };
  }
  const grants = selectPeriod(terminal, grantsFromHistory(observed.filter(isSelected)), start, end);
  return {
    json: () => ({ grants }),
    text: () => (asCsv ? terminal.bytes(toCsv(grants, grantColumns)) : printGrants(terminal, grants)),
  };
}

/** A grant that was made with etcdctl has the time at which it was noticed, so it may belong to an earlier period too. */
function selectPeriod<Grant extends RoleGrant & { readonly startedBy?: string }>(
  terminal: Terminal,
  grants: readonly Grant[],
  start: number,
  end: number,
): Grant[] {
  const noticedLater = grants.flatMap(({ user, from, grantedBy, startedBy = grantedBy }) =>
    startedBy === unknownAuthor && Date.parse(from) >= end ? user : [],
  );
  if (noticedLater.length > 0)
    terminal.warn(
      `${formatNames([...new Set(noticedLater)])} may have had more access then: a change in the store was only noticed later`,
    );
  return grants.filter((grant) => wasHeldDuring(grant, start, end));
}

/** Adds the changes that were made with etcdctl, which only the next apply or upkeep records, and warns of them. */
async function observeHistory(context: Context, plan: Plan, recorded: AccessHistory): Promise<AccessHistory> {
  const observed = await observeStore(openWorkspace(context, plan), {});
  if ('unknown' in observed) return recorded;
  const { history, warning } = withUnrecordedChanges(recorded, observed.store, context.now());
  if (warning !== undefined) context.terminal.warn(warning);
  return history;
}

function formatEnd({ to, until }: Pick<RoleGrant, 'to' | 'until'>): string {
  if (to !== undefined) return formatTimestamp(to);
  return until === undefined ? '-' : `due ${formatTimestamp(until)}`;
}

function printKeyAccess(terminal: Terminal, grants: readonly KeyAccess[]): void {
  terminal.table([
    ['USER', 'ACCESS', 'ROLE', 'FROM (UTC)', 'TO (UTC)', 'GRANTED BY', 'ALLOWED BY'],
    ...grants.map((grant) => [
      quoteIfNeeded(grant.user),
      grant.access,
      quoteIfNeeded(grant.role),
      formatTimestamp(grant.from),
      formatEnd(grant),
      grant.grantedBy,
      grant.allowedBy ?? '-',
    ]),
  ]);
}

function printGrants(terminal: Terminal, grants: readonly RoleGrant[]): void {
  terminal.table([
    ['USER', 'ROLE', 'FROM (UTC)', 'TO (UTC)', 'GRANTED BY', 'ENDED BY', 'SOURCE'],
    ...grants.map(({ user, role, from, to, until, grantedBy, endedBy = '-', source }) => [
      quoteIfNeeded(user),
      quoteIfNeeded(role),
      formatTimestamp(from),
      formatEnd({ to, until }),
      grantedBy,
      endedBy,
      source,
    ]),
  ]);
}

function printEvents(terminal: Terminal, events: AccessHistory): void {
  terminal.table([
    ['TIME (UTC)', 'USER', 'BY', 'EVENT'],
    ...events.map((event) => [
      formatTimestamp(event.at),
      event.user === '' ? '-' : quoteIfNeeded(event.user),
      event.by,
      `${describeEvent(event)}${event.reason ? `: ${event.reason}` : ''}`,
    ]),
  ]);
}
