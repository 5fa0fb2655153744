import { dayMs } from '#pki';
import { eventColumns, grantColumns, toCsv } from '../../../access/history/csv.js';
import type { AccessHistory } from '../../../access/history/events.js';
import { grantsFromHistory, type RoleGrant, wasHeldDuring } from '../../../access/history/grants.js';
import { describeEvent } from '../../../access/history/words.js';
import { synchronizeHistory } from '../../../access/records/synchronize.js';
import { command } from '../../../errors/hints.js';
import { usageError } from '../../../errors/usage.js';
import { expiryRule, parseExpiry } from '../../../plan/until.js';
import { didYouMean } from '../../../text/nearest.js';
import { formatTimestamp, quoteIfNeeded, quoteValue } from '../../../text/shown.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';

/** The whole day in UTC, or one moment. @throws WizardError `usage` */
function periodOf({ at }: Options<'access history'>): readonly [start: number, end: number] {
  if (at === undefined) return [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
  const finding = expiryRule(at);
  if (finding !== undefined) throw usageError(`--at: ${finding.what}`, finding.hint);
  return at.includes('T') ? [parseExpiry(at), parseExpiry(at) + 1] : [parseExpiry(at) - dayMs, parseExpiry(at)];
}

export async function accessHistoryCommand(context: Context, given: Options<'access history'>): Promise<void> {
  const { terminal, dir } = context;
  if (given.csv === true && given.json === true) throw usageError('--csv and --json exclude each other');
  const [start, end] = periodOf(given);
  const { history: all, isComplete } = await synchronizeHistory(await readPlan(context), dir);
  if (!isComplete) terminal.warn('neither the cluster nor the portal responds: recent portal events may be missing');
  if (all.length === 0)
    terminal.say(`nothing is recorded yet; while the cluster runs, ${command('apply')} records the present roles`);
  const own = all.filter(({ user }) => given.user === undefined || user === given.user);
  if (given.user !== undefined && own.length === 0 && all.length > 0) {
    const names = [...new Set(all.map(({ user }) => user))].filter((user) => user !== '');
    terminal.warn(
      `the history has no user ${quoteValue(given.user)}; ${didYouMean(given.user, names) ?? 'names are case-sensitive'}`,
    );
  }
  if (given.events === true)
    showEvents(
      context,
      given,
      own.filter(({ at }) => Date.parse(at) >= start && Date.parse(at) < end),
    );
  else
    showGrants(
      context,
      given,
      grantsFromHistory(own).filter((grant) => wasHeldDuring(grant, start, end)),
    );
}

function showGrants({ terminal }: Context, given: Options<'access history'>, grants: readonly RoleGrant[]): void {
  if (given.json === true) terminal.json({ grants });
  else if (given.csv === true) terminal.bytes(toCsv(grants, grantColumns));
  else
    terminal.table([
      ['USER', 'ROLE', 'FROM (UTC)', 'TO (UTC)', 'GRANTED BY', 'ENDED BY', 'SOURCE'],
      ...grants.map(({ user, role, from, to, until, grantedBy, endedBy = '-', source }) => [
        quoteIfNeeded(user),
        quoteIfNeeded(role),
        formatTimestamp(from),
        to === undefined ? (until === undefined ? '-' : `due ${formatTimestamp(until)}`) : formatTimestamp(to),
        grantedBy,
        endedBy,
        source,
      ]),
    ]);
}

function showEvents({ terminal }: Context, given: Options<'access history'>, events: AccessHistory): void {
  if (given.json === true) terminal.json({ events });
  else if (given.csv === true) terminal.bytes(toCsv(events, eventColumns));
  else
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
