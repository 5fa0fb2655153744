import {
  certificateStates,
  daysLeft,
  type Ledger,
  type LedgerEntry,
  type LedgerQuery,
  type LedgerSortOrder,
  type SerialReservation,
  stateOf,
} from '#pki';
import { syncPortalRecordsInDir } from '../../../../access/records/administration.ts';
import { formatWarnings, type InventoryEntry } from '../../../../certificates/due.ts';
import { ledgerEntryName, selectFromLedgers } from '../../../../certificates/find.ts';
import { findSuccessors } from '../../../../certificates/successors.ts';
import { withDirLedgers } from '../../../../dir/authority.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import type { Plan } from '../../../../plan/plan.ts';
import type { Finding } from '../../../../util/errors/finding.ts';
import { unknownChoiceFinding, usageErrorFromFindings } from '../../../../util/errors/usage.ts';
import { pluralize } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import type { TableCell } from '../../terminal.ts';
import { parsePeriodOption } from '../period.ts';
import { findPlan } from '../plan-file.ts';
import { inventoryEntryJson } from './check.ts';

export async function certListCommand(context: Context, given: Options<'cert list'>): Promise<CommandResult> {
  const { terminal } = context;
  const now = context.now();
  const listing = parseListing(given, now);
  await syncPortalRecordsInDir(context.dirState, now);
  const { entries, reservations, more } = await withDirLedgers(context, (ledgers) => readPage(ledgers, listing));
  const unlisted = await findUnlisted(context, given, listing);
  const successors = await findSuccessors(entries, () => findValidPlan(context), context.dirState, now);
  return {
    json() {
      const reserved = reservations.map((reservation) => ({ ...reservation, state: 'reserved' }));
      const issued = entries.map((entry) => ({
        ...ledgerEntryJson(entry, now),
        replacedBy: successors.get(entry.serial),
      }));
      const certificates = [...issued, ...reserved];
      const notInLedger = unlisted.map((entry) => inventoryEntryJson(entry, now));
      return { page: listing.page, more, certificates, ...(unlisted.length > 0 && { notInLedger }) };
    },
    text() {
      const rows = [
        ...entries.map((entry) => entryRow(entry, now, successors.has(entry.serial))),
        ...reservations.map(reservationRow),
      ];
      if (rows.length === 0) terminal.say('no matching certificates');
      else if (!terminal.table([headings, ...rows], ['BY', 'ISSUED', 'SERIAL']))
        terminal.say('--verbose also shows serial numbers, and who issued each');
      if (more) terminal.say(`there are more certificates: --page ${listing.page + 1}`);
      for (const line of formatWarnings(unlisted)) terminal.warn(line);
    },
  };
}

/** Returns undefined for an invalid plan instead of failing, because the ledger can be listed without a plan. */
const findValidPlan = (context: Context): Promise<Plan | undefined> => findPlan(context).catch(() => undefined);

/**
 * Finds expiring certificates that are in use but not in the ledger, because another tool issued them. They are listed
 * only on the first page, and only if `--expires-within` is the only filter.
 */
async function findUnlisted(
  context: Context,
  given: Options<'cert list'>,
  { query: { endsUntil }, page }: Listing,
): Promise<readonly InventoryEntry[]> {
  const filter = given.user ?? given.member ?? given.subject ?? given.profile ?? given.state;
  if (endsUntil === undefined || filter !== undefined || page > 1) return [];
  const plan = await findValidPlan(context);
  if (plan === undefined) return [];
  const { collectInventory } = await import('../../../../certificates/inventory/inventory.ts');
  const inventory = await collectInventory(openWorkspace(context, plan), { only: 'live' });
  return withDirLedgers(context, (ledgers) =>
    inventory.filter(({ certificate }) => {
      if (certificate?.serial === undefined) return false;
      const { serial, notAfter } = certificate;
      return notAfter <= endsUntil && ledgers.every((ledger) => ledger.find(serial) === undefined);
    }),
  );
}

const headings = ['SERIAL', 'SUBJECT', 'PROFILE', 'STATE', 'LEFT', 'EXPIRES', 'ISSUED', 'BY'];

const entryRow = (entry: LedgerEntry, now: Date, isReplaced: boolean): (string | TableCell)[] => [
  entry.serial,
  ledgerEntryName(entry),
  entry.profile,
  isReplaced ? { text: 'issued, replaced', style: 'dim' } : certificateStateCell(entry, now),
  daysLeftCell(entry, now),
  entry.notAfter.slice(0, 10),
  entry.at.slice(0, 10),
  entry.by ?? '-',
];

const reservationRow = ({ serial, at, by }: SerialReservation): string[] => [
  serial,
  '-',
  '-',
  'reserved',
  '-',
  '-',
  at.slice(0, 10),
  by,
];

interface Page {
  readonly entries: readonly LedgerEntry[];
  readonly reservations: readonly SerialReservation[];
  /** Whether there is another page. */
  readonly more: boolean;
}

function readPage(ledgers: readonly Ledger[], { query, fits, reserved, limit, page }: Listing): Page {
  const reservations = reserved === 'no' ? [] : ledgers.flatMap((ledger) => ledger.reservations());
  if (reserved === 'only') {
    const begin = (page - 1) * limit;
    const more = reservations.length > begin + limit;
    return { entries: [], reservations: reservations.slice(begin, begin + limit), more };
  }
  const entries: LedgerEntry[] = [];
  let skip = (page - 1) * limit;
  for (const entry of selectFromLedgers(ledgers, query)) {
    if (!fits(entry)) continue;
    if (skip > 0) skip -= 1;
    else if (entries.length === limit) return { entries, reservations: [], more: true };
    else entries.push(entry);
  }
  return { entries, reservations, more: false };
}

/** The parsed options. */
interface Listing {
  readonly query: LedgerQuery;
  /** An additional filter that the ledger has no index for. */
  readonly fits: (entry: LedgerEntry) => boolean;
  /** Whether to list serial numbers without a certificate. */
  readonly reserved: 'no' | 'also' | 'only';
  readonly limit: number;
  /** The page number, starting at 1. */
  readonly page: number;
}

const states = [...certificateStates, 'reserved'] as const;
const orders: readonly LedgerSortOrder[] = ['expiry', 'issue', 'subject'];
const memberProfiles: readonly string[] = ['server', 'peer'];

/** Parses the options of `cert list`. All mistakes are reported in one error. */
function parseListing(given: Options<'cert list'>, now: Date): Listing {
  const mistakes = mistakesIn(given);
  if (mistakes.length > 0) throw usageErrorFromFindings(mistakes, 'quorate cert list --help has examples');
  const asked = given.state === undefined ? undefined : (given.state ?? []);
  const inLedger = certificateStates.filter((state) => asked === undefined || asked.includes(state));
  const within = parsePeriodOption('--expires-within', given.expiresWithin);
  const subject = given.user ?? given.member ?? given.subject;
  const isPrefix = given.subject !== undefined && subject?.endsWith('*') === true;
  return {
    query: {
      now,
      ...(isPrefix ? { subjectPrefix: subject.slice(0, -1) } : { subject }),
      profiles: given.profile ?? (given.member === undefined ? undefined : memberProfiles),
      states: asked !== undefined ? inLedger : within === undefined ? undefined : ['issued'],
      endsUntil: within === undefined ? undefined : new Date(now.getTime() + within),
      order: orders.find((order) => order === given.sort),
      reverse: given.reverse === true,
    },
    fits: given.user === undefined ? () => true : ({ profile }) => ![...memberProfiles, 'root'].includes(profile),
    reserved: !asked?.includes('reserved') ? 'no' : inLedger.length === 0 ? 'only' : 'also',
    limit: Number(given.limit ?? 50),
    page: Number(given.page ?? 1),
  };
}

function mistakesIn(given: Options<'cert list'>): readonly Finding[] {
  const numbers = [
    ['--limit', given.limit, 1],
    ['--page', given.page, 1],
  ] as const;
  const chosen = [
    ...(given.state ?? []).map((state) => ['--state', state, states] as const),
    ...(given.sort === undefined ? [] : [['--sort', given.sort, orders] as const]),
  ];
  const names = [given.user, given.member, given.subject].filter((each) => each !== undefined);
  return [
    ...numbers
      .filter(([, value, min]) => value !== undefined && !(/^\d{1,9}$/.test(String(value)) && Number(value) >= min))
      .map(([flag, value, min]) => ({ what: `${flag} ${value}: must be a whole number, at least ${min}` })),
    ...chosen
      .filter(([, value, choices]) => !choices.some((known) => known === value))
      .map(([flag, value, choices]) => unknownChoiceFinding(flag, value, choices)),
    ...(names.length > 1
      ? [{ what: '--user, --member and --subject exclude each other', hint: 'use only one of them' }]
      : []),
  ];
}

/** Below these limits the remaining days are shown in yellow and in red. */
const yellowDays = 30;
const redDays = 7;

export const ledgerEntryJson = (entry: LedgerEntry, now: Date): object => ({
  ...entry,
  state: stateOf(entry, now),
  daysLeft: daysLeft({ notAfter: new Date(entry.notAfter) }, now),
});

export function certificateStateCell(entry: LedgerEntry, now: Date): TableCell {
  const state = stateOf(entry, now);
  if (state === 'issued') return { text: state, style: 'green' };
  if (state === 'expired') return { text: state, style: 'dim' };
  return { text: `revoked ${entry.revocation?.at.slice(0, 10)}`, style: 'red' };
}

export function daysLeftCell(entry: LedgerEntry, now: Date): TableCell {
  const days = daysLeft({ notAfter: new Date(entry.notAfter) }, now);
  if (stateOf(entry, now) === 'revoked') return { text: '-', style: 'dim' };
  if (days < 0) return { text: `${pluralize(-days, 'day')} ago`, style: 'dim' };
  return { text: pluralize(days, 'day'), style: days < redDays ? 'red' : days < yellowDays ? 'yellow' : 'green' };
}
