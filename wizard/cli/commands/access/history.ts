import { dayMs } from '#pki';
import { eventColumns, grantColumns, toCsv } from '../../../access/history/csv.js';
import type { History } from '../../../access/history/events.js';
import { type Grant, grantsIn, wasHeld } from '../../../access/history/grants.js';
import { describeEvent } from '../../../access/history/words.js';
import { endOf, untilRule } from '../../../plan/until.js';
import { synchronizeHistory } from '../../../portal/records/synchronize.js';
import { printable, shownTime } from '../../../shown.js';
import { usage } from '../../../usage.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';

/** The whole day in UTC, or one moment. @throws WizardError `usage` */
function periodOf({ at }: Options): readonly [start: number, end: number] {
  if (at === undefined) return [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
  const finding = untilRule(at);
  if (finding !== undefined) throw usage(`--at: ${finding.what}`, finding.hint);
  return at.includes('T') ? [endOf(at), endOf(at) + 1] : [endOf(at) - dayMs, endOf(at)];
}

/** `quorate access history` */
export async function history(context: Context, given: Options): Promise<void> {
  const { terminal, dir, flag } = context;
  if (given.csv === true && given.json === true) throw usage('--csv and --json exclude each other');
  const [start, end] = periodOf(given);
  const { history: all, isComplete } = await synchronizeHistory(await readPlan(context), dir);
  if (!isComplete)
    terminal.warn('neither the cluster nor the portal answers: what the portal did since the last time is missing');
  if (all.length === 0)
    terminal.say(`nothing is recorded yet; while the cluster runs, quorate apply${flag} records the present roles`);
  const own = all.filter(({ user }) => given.user === undefined || user === given.user);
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
      grantsIn(own).filter((grant) => wasHeld(grant, start, end)),
    );
}

function showGrants({ terminal }: Context, given: Options, grants: readonly Grant[]): void {
  if (given.json === true) terminal.json({ grants });
  else if (given.csv === true) terminal.bytes(toCsv(grants, grantColumns));
  else
    terminal.table([
      ['USER', 'ROLE', 'FROM (UTC)', 'TO (UTC)', 'GRANTED BY', 'ENDED BY', 'SOURCE'],
      ...grants.map(({ user, role, from, to, until, grantedBy, endedBy = '-', source }) => [
        printable(user),
        printable(role),
        shownTime(from),
        to === undefined ? (until === undefined ? '-' : `due ${shownTime(until)}`) : shownTime(to),
        grantedBy,
        endedBy,
        source,
      ]),
    ]);
}

function showEvents({ terminal }: Context, given: Options, events: History): void {
  if (given.json === true) terminal.json({ events });
  else if (given.csv === true) terminal.bytes(toCsv(events, eventColumns));
  else
    terminal.table([
      ['TIME (UTC)', 'USER', 'BY', 'EVENT'],
      ...events.map((event) => [
        shownTime(event.at),
        printable(event.user),
        event.by,
        `${describeEvent(event)}${event.reason ? `: ${event.reason}` : ''}`,
      ]),
    ]);
}
