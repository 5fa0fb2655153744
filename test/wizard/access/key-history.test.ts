import test from 'ava';
import type { AccessEvent } from '../../../wizard/access/history/events.ts';
import { findKeyAccess } from '../../../wizard/access/history/permissions.ts';
import { withUnrecordedChanges } from '../../../wizard/access/history/unrecorded.ts';

const day = (number: number): string => `2026-01-0${number}T00:00:00.000Z`;

const roleAllows = (number: number, access: 'read' | 'readwrite'): AccessEvent => ({
  id: `role-${number}`,
  at: day(number),
  kind: 'role-changed',
  user: '',
  by: 'admin',
  role: 'shop',
  ranges: [{ access, key: '/shop/', end: '/shop0' }],
});

const ann = (number: number, kind: 'granted' | 'revoked'): AccessEvent => ({
  id: `ann-${number}`,
  at: day(number),
  kind,
  user: 'ann',
  by: 'admin',
  role: 'shop',
});

const periodsOf = (...history: AccessEvent[]) =>
  findKeyAccess(history, '/shop/a').map(({ access, from, to }) => [access, from, to]);

test('access to a key ends with the grant, also if the role changes later', (t) => {
  const periods = periodsOf(roleAllows(1, 'read'), ann(2, 'granted'), ann(3, 'revoked'), roleAllows(4, 'readwrite'));
  t.deepEqual(periods, [['read', day(2), day(3)]]);
});

test('a change of the role divides a grant', (t) => {
  const periods = periodsOf(roleAllows(1, 'read'), ann(2, 'granted'), roleAllows(3, 'readwrite'), ann(4, 'revoked'));
  t.deepEqual(periods, [
    ['read', day(2), day(3)],
    ['readwrite', day(3), day(4)],
  ]);
});

test('a role that has left the store is an unrecorded change, unless its end date has passed', (t) => {
  const history = [{ ...ann(1, 'granted'), until: day(3) }];
  const store = { roles: new Map(), users: new Map([['ann', []]]) };
  const warningOn = (number: number) => withUnrecordedChanges(history, store, new Date(day(number))).warning;
  t.regex(warningOn(2) ?? '', /lacks changes in the store to ann/);
  t.is(warningOn(4), undefined);
});
