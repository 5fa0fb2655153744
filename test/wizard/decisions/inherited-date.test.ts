// A user with only temporary access stays temporary, also when a role is granted without a date.

import test from 'ava';
import type { AccessEvent } from '../../../wizard/access/history/events.ts';
import { summarizeHistory } from '../../../wizard/access/history/log.ts';
import { inheritedEndDate, resultingAccess } from '../../../wizard/access/resulting.ts';
import { type Given, stateOf } from './access-state.ts';

const midnight = (day: string): string => `${day}T00:00:00.000Z`;

/** A role of ann from 2029-01-01, with its end date and the day on which it was revoked. */
type Period = readonly [role: string, until: string | undefined, revoked?: string];

function historyOf(periods: readonly Period[]): AccessEvent[] {
  const event = (kind: 'granted' | 'revoked', role: string, day: string) =>
    ({ id: `${kind} ${role}`, kind, user: 'ann', role, by: 'admin', source: 'plan', at: midnight(day) }) as const;
  return [
    ...periods.map(([role, until]) => ({ ...event('granted', role, '2029-01-01'), until: until && midnight(until) })),
    ...periods.flatMap(([role, , revoked]) => (revoked === undefined ? [] : event('revoked', role, revoked))),
  ];
}

const noRoles = { users: { ann: '' } };

const rows: Readonly<Record<string, readonly [Given, readonly Period[], string | RegExp | undefined]>> = {
  'is the latest of their roles': [{ users: { ann: 'team 2032-01-31, ops 2031-01-31' } }, [], '2032-01-31'],
  'is none beside a permanent role': [{ users: { ann: 'team 2032-01-31, ops' } }, [], undefined],
  'is none for a user who never had a role': [noRoles, [], undefined],
  'is the latest of the roles that were revoked together': [
    noRoles,
    [
      ['team', '2032-02-01', '2029-06-01'],
      ['ops', '2031-02-01', '2029-06-01'],
      ['root', undefined, '2029-06-01'],
    ],
    '2032-01-31',
  ],
  'is not that of a role that was revoked earlier': [
    noRoles,
    [
      ['ops', '2031-02-01', '2029-06-01'],
      ['team', '2032-02-01', '2029-03-01'],
    ],
    '2031-01-31',
  ],
  'is not that of a removed user': [
    { ...noRoles, removed: ['ann'] },
    [['team', '2032-02-01', '2029-06-01']],
    undefined,
  ],
  'is refused once it has passed': [noRoles, [['team', '2029-06-01', '2029-06-01']], /access of ann ended 2029-05-31/],
  'also if a permanent role was revoked since': [
    { users: { ann: 'team 2029-05-31' } },
    [
      ['team', '2029-06-01', '2029-06-01'],
      ['ops', undefined, '2029-07-01'],
    ],
    /access of ann ended 2029-05-31/,
  ],
  'also before the history has the revocation': [noRoles, [['team', '2029-06-01']], /access of ann ended 2029-05-31/],
};

for (const [title, [given, periods, expected]] of Object.entries(rows))
  test(`the end date of a user's new role ${title}`, (t) => {
    const facts = { ...stateOf(given).facts, log: summarizeHistory(historyOf(periods)) };
    const inherit = () => inheritedEndDate(resultingAccess(facts, 'ann'));
    if (expected instanceof RegExp) t.throws(inherit, { message: expected });
    else t.is(inherit(), expected);
  });
