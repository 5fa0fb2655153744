// The roles and records of single sign-on users, and the events that a comparison with the store adds to the history.

import test from 'ava';
import { byName } from '../../../wizard/access/desired/facts.ts';
import { observedEvents } from '../../../wizard/access/desired/observed.ts';
import {
  afterFailedCheck,
  groupRoleEvents,
  newestAccount,
  rolesOfRecord,
} from '../../../wizard/access/desired/sign-in.ts';
import { resolveUser } from '../../../wizard/access/desired/user.ts';
import type { NewAccessEvent } from '../../../wizard/access/history/events.ts';
import { accountKey, type PortalUser } from '../../../wizard/access/records/people.ts';
import { type Given, listIn, stateOf } from './access-state.ts';

type Event = Omit<NewAccessEvent, 'by'>;

const recordOf = (fields: Partial<PortalUser> = {}): PortalUser =>
  ({
    name: 'sam',
    issuer: 'https://idp',
    subject: '1',
    at: '2029-01-01T00:00:00.000Z',
    roles: [],
    ...fields,
  }) as PortalUser;

const account = accountKey(recordOf());
const signedIn: Event = { kind: 'signed-in', user: 'sam', account };
const ofGroup = (role: string): Event => ({ kind: 'granted', user: 'sam', role, source: 'sign-in', account });
const requested = (role: string, until?: string): Event => ({
  kind: 'granted',
  user: 'sam',
  role,
  source: 'request',
  until,
});
const member = [signedIn, ofGroup('team'), requested('ops')];

const format = (
  events: readonly NewAccessEvent[],
  ...fields: readonly Exclude<keyof NewAccessEvent, 'ranges'>[]
): string => events.map((event) => fields.flatMap((field) => event[field] ?? []).join(' ')).join(', ');

const groupChanges: Readonly<Record<string, readonly [Given, roles: string, expected: string]>> = {
  'a first sign-in': [{}, 'team', 'signed-in, granted team'],
  'the same groups': [{ events: member }, 'team', ''],
  'another group keeps a requested role': [{ events: member }, 'dev', 'revoked team, granted dev'],
  'no group takes a requested role too': [{ events: member }, '', 'revoked team, revoked ops'],
  'a group gives a requested role': [{ events: member }, 'team, ops', 'granted ops'],
  'a removed user leaves nothing to the next': [
    { events: member, removed: ['sam'] },
    'team',
    'revoked team, revoked ops, signed-in, granted team',
  ],
};

for (const [title, [given, roles, expected]] of Object.entries(groupChanges))
  test(`group roles: ${title}`, (t) => {
    const user = resolveUser(stateOf(given).facts, 'sam', () => true);
    t.is(format(groupRoleEvents(user, account, listIn(roles)), 'kind', 'role'), expected);
  });

test('known groups decide the roles; without them, a user keeps those that a group gives, unless blocked', (t) => {
  const settings = { roles: { staff: ['team'], admins: ['ops'] } };
  const record = recordOf({ roles: ['team', 'gone'] });
  t.deepEqual(rolesOfRecord({ ...record, groups: ['admins'] }, settings), ['ops']);
  t.deepEqual(rolesOfRecord(record, settings), ['team']);
  t.deepEqual(rolesOfRecord(record, { ...settings, blocked: ['sam'] }), []);
});

test('failed checks suspend a user after three strikes and a day, but not in an outage', (t) => {
  const failuresUntilSuspended = (checkMinutes: number, hasOtherSucceeded: boolean): number | undefined => {
    let user: Pick<PortalUser, 'failing'> = {};
    for (let count = 1; count < 100; count++) {
      const { failing, isSuspended } = afterFailedCheck(user, {
        hasOtherSucceeded,
        checkMinutes,
        now: new Date(count),
      });
      t.is(failing.since, new Date(1).toISOString());
      if (isSuspended) return count;
      user = { failing };
    }
    return undefined;
  };
  t.is(failuresUntilSuspended(60, true), 25);
  t.is(failuresUntilSuspended(24 * 60, true), 4);
  t.is(failuresUntilSuspended(60, false), undefined);
});

type Fields = Partial<PortalUser> | undefined;
const [logged, other] = [{ events: member }, { subject: '2' }];

/** The result is the record's origin, and its roles. */
const records: Readonly<Record<string, readonly [Given, stored: Fields, kept: Fields, expected: string | undefined]>> =
  {
    none: [logged, undefined, undefined, undefined],
    'only in the store': [logged, {}, undefined, 'stored team'],
    'only in the journal': [logged, undefined, {}, 'kept team'],
    'a restored store': [logged, { version: 1 }, { version: 2 }, 'kept team'],
    'the same version': [logged, { version: 2 }, { version: 2 }, 'kept team'],
    'an old journal': [logged, { version: 2 }, { version: 1 }, 'stored team'],
    "another account's in the store": [logged, { ...other, version: 5 }, { version: 1 }, 'kept team'],
    "another account's in the journal": [logged, {}, { ...other, version: 5 }, 'stored team'],
    'from before a removal': [{ ...logged, removed: ['sam'] }, undefined, {}, undefined],
    'without a history': [{}, { version: 1 }, { version: 2 }, 'kept of-stored'],
    'of a name that the plan has taken': [
      { events: [{ kind: 'granted', user: 'sam', role: 'ops', source: 'plan' }] },
      {},
      { version: 2 },
      'stored of-stored',
    ],
  };

for (const [title, [given, ...pair]] of Object.entries(records))
  test(`the newest record: ${title}`, (t) => {
    const [stored, kept] = (['stored', 'kept'] as const).map((origin, at) => {
      const fields = pair[at] as Fields;
      return fields && recordOf({ groups: [origin], roles: [`of-${origin}`], ...fields });
    });
    const newest = newestAccount(stateOf(given).facts, stored, kept);
    t.is(newest && `${newest.groups} ${newest.roles}`, pair[2]);
  });

const [past, future] = ['2029-06-01T00:00:00.000Z', '2031-01-01T00:00:00.000Z'];
const planned = (role: string, until?: string): Event => ({
  kind: 'granted',
  user: 'ann',
  role,
  source: 'plan',
  until,
});
const events = [planned('team')];

/** The last field lists the roles in sam's record in the store. */
const observations: Readonly<Record<string, readonly [Given, expected: string, recorded?: string]>> = {
  'nothing new': [{ events }, ''],
  'a grant of the plan': [{ users: { ann: 'team, ops' }, events }, 'granted ops plan admin'],
  'another date': [{ users: { ann: `team ${future}` }, events }, `granted team plan admin ${future}`],
  'a grant to a new user with the name': [{ events, removed: ['ann'] }, 'granted team plan admin'],
  'a direct grant that the plan takes over': [
    { events: [{ ...planned('team'), source: 'store' }] },
    'granted team plan admin',
  ],
  'a direct grant': [{ events, storedUsers: { ann: 'team, ops' } }, 'granted ops store unknown'],
  'a direct revocation': [{ events, storedUsers: { ann: '' } }, 'revoked team unknown'],
  'a deleted user': [{ events, storedUsers: { ann: null } }, 'revoked team unknown'],
  'a revocation of the plan': [{ users: { ann: 'ops' }, events: [...events, planned('ops')] }, 'revoked team admin'],
  'a logged date that has passed': [
    { users: { ann: '' }, events: [planned('team', past)] },
    `expired team end date ${past}`,
  ],
  'a planned date that has passed': [{ users: { ann: `team ${past}` }, events }, 'expired team end date'],
  'the logged roles of a portal user': [
    { events: [...events, ...member], storedUsers: { sam: 'team, ops' } },
    '',
    'team',
  ],
  'a restored store has revoked nothing': [{ events: [...events, ...member] }, '', ''],
  'a restored store has lost a direct grant for good': [
    { events: [...events, ...member, { ...requested('dev'), source: 'store' }] },
    'revoked dev admin',
    '',
  ],
  'a direct revocation from a portal user': [
    { events: [...events, ...member], storedUsers: { sam: 'ops' } },
    'revoked team unknown',
    'team',
  ],
  'the unlogged role of a group': [
    { events, storedUsers: { sam: 'team' } },
    'granted team sign-in single sign-on',
    'team',
  ],
};

for (const [title, [given, expected, recorded]] of Object.entries(observations))
  test(`observed: ${title}`, (t) => {
    const records = byName(recorded === undefined ? [] : [recordOf({ roles: listIn(recorded) })]);
    const found = observedEvents({ ...stateOf(given).facts, records }, ['ann', 'sam'], () => 'admin');
    t.is(format(found, 'kind', 'role', 'source', 'by', 'until'), expected);
  });

test('the expiries of two grants have different ids, and each has the same wherever it is noticed', (t) => {
  const { facts } = stateOf({ users: { ann: '' }, events: [planned('team', past), planned('ops', past)] });
  const ids = [1, 2].flatMap(() => observedEvents(facts, ['ann'], () => 'admin').map(({ id }) => id));
  t.is(new Set(ids).size, 2);
});
