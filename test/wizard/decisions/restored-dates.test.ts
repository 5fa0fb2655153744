import test from 'ava';
import { type AccessCopy, continuedAccess, type RestoreFacts } from '../../../wizard/access/desired/restored.ts';
import { type Given, stateOf } from './access-state.ts';

function copyWithDates(given: Given, years: Readonly<Record<string, number>>): AccessCopy {
  const dates = Object.entries(years).map(([user, year]) => ({ user, role: 'team', endsAt: Date.UTC(year, 0) }));
  return { ...stateOf(given).facts.store, dates, passwords: new Map(), records: new Map() };
}

test('the users that a restore adds keep their end dates, and the other users keep the present ones', (t) => {
  const { facts: known, history } = stateOf({ users: { ann: 'team 2031-12-31' } });
  const facts = {
    ...known,
    history,
    origin: 'own',
    revision: 10,
    keepsUsers: true,
    keepsDirectGrants: false,
    kitPasswords: new Map(),
    recordedPasswords: new Map(),
  } as RestoreFacts;
  const snapshot = copyWithDates({ storedUsers: { old: 'team' } }, { ann: 2031, old: 2033 });
  const { dates = [] } = continuedAccess(facts, snapshot, copyWithDates({}, { ann: 2032 }));
  t.deepEqual(
    dates.map(({ user, endsAt }) => `${user} ${new Date(endsAt).getUTCFullYear()}`),
    ['ann 2032', 'old 2033'],
  );
});
