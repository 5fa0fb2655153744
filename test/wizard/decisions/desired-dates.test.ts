import test from 'ava';
import { setsEndDate } from '../../../wizard/access/desired/dates.ts';
import { desiredAccess, usersWithPendingDecisions } from '../../../wizard/access/desired/desired.ts';
import type { AccessFacts } from '../../../wizard/access/desired/facts.ts';
import type { AccessFilter } from '../../../wizard/access/desired/filter.ts';
import { datesIn, formatDates, type Given, stateOf } from './access-state.ts';

interface Situation extends Given {
  /** The store's end dates. */
  readonly dates?: string;
  readonly facts?: Partial<AccessFacts>;
  readonly filter?: AccessFilter;
}

function factsOf(situation: Situation): AccessFacts {
  const { facts } = stateOf(situation);
  return { ...facts, store: { ...facts.store, dates: datesIn(situation.dates ?? '') }, ...situation.facts };
}

const granted = (user: string, role: string, source: 'plan' | 'request', year?: number) =>
  ({ kind: 'granted', user, role, source, until: year === undefined ? year : `${year}-01-01T00:00:00.000Z` }) as const;

const postponed = { users: { ann: 'team 2032-12-31' }, dates: 'ann team 2031' };
const inCommand = { facts: { redated: new Map() } };
const onPortal = { facts: { plan: undefined } };
const requested = (year?: number): Situation => ({
  storedUsers: { ann: 'team, ops' },
  events: [granted('ann', 'team', 'plan'), granted('ann', 'ops', 'request', year)],
});
const decisions = { level: 'decisions' } as const;

const targets: Readonly<Record<string, readonly [Situation, string]>> = {
  'an apply postpones a date': [postponed, 'ann team 2033'],
  'also for a selected user': [{ ...postponed, filter: { level: 'add', users: ['ann'] } }, 'ann team 2033'],
  'an apply deletes a date': [{ dates: 'ann team 2031' }, ''],
  'a command postpones none': [{ ...postponed, ...inCommand }, 'ann team 2031'],
  'a command advances a date': [{ ...postponed, ...inCommand, dates: 'ann team 2034' }, 'ann team 2033'],
  "a new date for one role does not extend the user's other roles": [
    {
      users: { ann: 'team, ops' },
      dates: 'ann team 2031, ann ops 2031',
      facts: { redated: new Map([['ann', ['ops']]]) },
    },
    'ann team 2031',
  ],
  'each role has its own date': [
    { users: { ann: 'team 2030-12-31, ops 2031-12-31, root' }, dates: 'ann team 2031', ...inCommand },
    'ann team 2031, ann ops 2032',
  ],
  'the date of a lost role does not limit its next grant': [
    { ...postponed, ...inCommand, storedUsers: { ann: '' } },
    'ann team 2033',
  ],
  'a role that is not granted gets no date': [{ ...postponed, storedUsers: { ann: '' }, filter: decisions }, ''],
  'a user who has left the plan keeps the date': [
    { storedUsers: { old: 'team' }, events: [granted('old', 'team', 'plan')], dates: 'old team 2031' },
    'old team 2031',
  ],
  'a direct grant keeps its date': [{ storedUsers: { ann: 'team, ops' }, dates: 'ann ops 2031' }, 'ann ops 2031'],
  'a role that nobody grants loses it': [{ dates: 'ann ops 2031' }, ''],
  'so does a user who is gone': [{ dates: 'old team 2031' }, ''],
  'the users outside the selection keep theirs': [
    { ...postponed, filter: { level: 'add', users: ['root'] } },
    'ann team 2031',
  ],
  "a requested role has the history's date": [
    { ...requested(2032), ...inCommand, dates: 'ann ops 2031' },
    'ann ops 2032',
  ],
  'a requested role that has ended has none': [{ ...requested(2030), dates: 'ann ops 2030' }, ''],
  "the portal sets a request's date, and keeps that of the plan": [
    { ...requested(2032), ...onPortal, dates: 'ann team 2031' },
    'ann team 2031, ann ops 2032',
  ],
  'the portal keeps the date of a role that DIR is about to grant': [
    { ...onPortal, dates: 'ann ops 2031' },
    'ann ops 2031',
  ],
  'the portal deletes the date of a role that it ends': [
    { ...onPortal, events: [granted('ann', 'team', 'plan', 2030)], dates: 'ann team 2030' },
    '',
  ],
};

for (const [title, [situation, expected]] of Object.entries(targets))
  test(`desired dates: ${title}`, (t) => {
    const { target } = desiredAccess(factsOf(situation), situation.filter ?? { level: 'add' });
    t.is(formatDates(target), expected);
  });

const pending: Readonly<Record<string, readonly [Situation, boolean]>> = {
  'is missing': [requested(2032), true],
  'is later': [{ ...requested(2032), dates: 'ann ops 2033' }, true],
  'was withdrawn': [{ ...requested(), dates: 'ann ops 2032' }, true],
  'is stored only for another role': [{ ...requested(2032), dates: 'ann team 2032' }, true],
  'is stored': [{ ...requested(2032), dates: 'ann team 2031, ann ops 2032' }, false],
};

for (const [title, [situation, isPending]] of Object.entries(pending))
  test(`a decision is ${isPending ? '' : 'not '}pending if a request's date ${title}`, (t) =>
    t.deepEqual(usersWithPendingDecisions(factsOf(situation)), isPending ? ['ann'] : []));

// A new date is refused where nothing would enforce it.
for (const [dates, isNew] of [
  ['ann team 2031, ann ops 2032', false],
  ['ann team 2031, ann ops 2033', true],
  ['ann team 2032', true],
  ['bob ops 2032', true],
] as const)
  test(`the target "${dates}" sets ${isNew ? 'a' : 'no'} new end date`, (t) => {
    const facts = factsOf({ ...requested(2032), dates: 'ann team 2031' });
    t.is(setsEndDate(facts, { ...facts.store, dates: datesIn(dates) }), isNew);
  });
