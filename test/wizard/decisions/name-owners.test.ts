import test from 'ava';
import { isOfPortal, resolveUser, userId } from '../../../wizard/access/desired/user.ts';
import type { PortalUser } from '../../../wizard/access/records/people.ts';
import { type Given, stateOf } from './access-state.ts';

const midnight = (day: string): string => `${day}T00:00:00.000Z`;
const granted = (role: string, source: 'plan' | 'request' | 'sign-in' = 'sign-in') =>
  ({ kind: 'granted', user: 'sam', role, source }) as const;
const signIn = { kind: 'signed-in', user: 'sam', account: 'idp 1' } as const;
const signedIn: Given = { events: [signIn, granted('team')] };
/** The history is from 2029-01-01, and a removal from 2030-01-01. */
const usualRecord: PortalUser = {
  name: 'sam',
  issuer: 'idp',
  subject: '1',
  roles: ['team'],
  at: midnight('2029-06-01'),
};
const older = { at: midnight('2028-01-01') };
const otherAccount = { subject: '2', roles: ['ops'] };

/** `no key`: the site can't decrypt the portal's records. */
type StoredRecord = Partial<PortalUser> | 'no record' | 'no key';

function resolve(given: Given, stored: StoredRecord) {
  const own = typeof stored === 'string' ? [] : [['sam', { ...usualRecord, ...stored }] as const];
  const records = stored === 'no key' ? undefined : new Map(own);
  return resolveUser({ ...stateOf(given).facts, records }, 'sam', (role) => role !== 'deleted');
}

/** The result is the owner, the roles, and whether there is a record, the store is behind or the roles are unknown. */
const rows: Record<string, readonly [Given, StoredRecord, string]> = {
  'is in the plan': [{ users: { sam: 'ops' } }, 'no record', 'plan: ops'],
  'was deleted from the plan': [{ events: [granted('ops', 'plan')] }, 'no record', 'plan: ops, unknown'],
  'only the store has': [{ storedUsers: { sam: 'ops' } }, 'no record', 'none: unknown'],
  'has signed in': [{ ...signedIn, people: ['sam'] }, {}, 'sign-in: team, record'],
  'has signed in, and is then added to the plan': [{ ...signedIn, users: { sam: 'ops' } }, {}, 'sign-in: team, record'],
  'has a record that the site has no key for': [signedIn, 'no key', 'sign-in: team, unknown'],
  'has only an unreadable record': [{ people: ['sam'] }, 'no record', 'sign-in: unknown'],
  'has only a record': [{ users: { sam: 'ops' } }, {}, 'sign-in: team, record'],
  'has only the record of a request': [{}, { issuer: 'request' }, 'request: team, record'],
  'has lost the record': [{ events: [signIn] }, 'no record', 'sign-in: behind'],
  'has a record with other roles': [signedIn, { roles: ['ops'] }, 'sign-in: team, record, behind'],
  'has a record with another order and a deleted role': [
    { events: [signIn, granted('team'), granted('ops'), granted('deleted')] },
    { roles: ['team', 'deleted', 'ops'] },
    'sign-in: team, ops, deleted, record',
  ],
  'has a requested role beside those of the record': [
    { events: [signIn, granted('team'), granted('ops', 'request')] },
    {},
    'sign-in: team, ops, record',
  ],
  'has a role in the record that ends now': [
    { events: [signIn, { ...granted('team'), until: midnight('2030-01-01') }] },
    {},
    'sign-in: team 2030-01-01, record, behind',
  ],
  'has a later record of another account': [signedIn, otherAccount, 'sign-in: ops, record'],
  'has an earlier record of another account': [signedIn, { ...otherAccount, ...older }, 'sign-in: team, behind'],
  'has signed in, and has a later record of a request': [signedIn, { issuer: 'request' }, 'sign-in: team, behind'],
  'the plan has taken over': [{ users: { sam: 'ops' }, events: [granted('ops', 'plan')] }, older, 'plan: ops'],
  'was logged without an account': [
    { events: [granted('ops'), { ...granted('team'), until: midnight('2031-01-01') }] },
    older,
    'sign-in: team 2031-01-01, record',
  ],
  'was logged without an account, and is then added to the plan': [
    { events: [granted('team')], users: { sam: 'ops' } },
    older,
    'sign-in: team, record',
  ],
  'was logged without an account, and has lost the record': [
    { events: [granted('team')] },
    'no record',
    'sign-in: behind',
  ],
  'was logged without an account, and has lost all roles': [
    { events: [granted('team'), { ...granted('team'), kind: 'revoked' }] },
    'no record',
    'sign-in: ',
  ],
  'was removed according to the history alone': [
    { events: [signIn, granted('team'), { kind: 'removed', user: 'sam' }] },
    'no record',
    'none: unknown',
  ],
  'was removed at the last sign-in': [
    { ...signedIn, removed: ['sam'] },
    { at: midnight('2030-01-01') },
    'none: unknown',
  ],
  'has signed in after a removal': [{ removed: ['sam'] }, { at: midnight('2030-01-02') }, 'sign-in: team, record'],
};

for (const [title, [given, stored, expected]] of Object.entries(rows))
  test(`the owner and roles of a user who ${title}`, (t) => {
    const user = resolve(given, stored);
    const roles = user.grants.map(({ role, until = '' }) => `${role} ${until.slice(0, 10)}`.trim());
    const states = [user.record && 'record', user.isBehind && 'behind', !user.isKnown && 'unknown'];
    t.is(`${user.claim?.owner ?? 'none'}: ${[...roles, ...states.filter(Boolean)].join(', ')}`, expected);
    t.is(isOfPortal(user), /^(sign-in|request)/.test(expected));
  });

test("a site without the plan takes a planned user's roles from the history", (t) => {
  const { facts } = stateOf({ events: [granted('ops', 'plan')] });
  t.like(
    resolveUser({ ...facts, plan: undefined }, 'sam', () => true),
    { grants: [{ role: 'ops' }], isKnown: false },
  );
});

for (const [edit, planned, until] of [
  ['postpones an end date has no effect', 'ops 2032-01-31', '2031-02-01'],
  ['deletes an end date has no effect', 'ops', '2031-02-01'],
  ['advances an end date counts', 'ops 2030-01-31', '2030-02-01'],
] as const)
  test(`a pending edit that ${edit}`, (t) => {
    const events = [granted('team', 'plan'), { ...granted('ops', 'plan'), until: midnight('2031-02-01') }];
    const { facts } = stateOf({ users: { sam: planned }, events });
    t.like(resolveUser({ ...facts, redated: new Map() }, 'sam', () => true).grants, [{ until: midnight(until) }]);
  });

test("a user's id changes when the name is removed", (t) => {
  t.not(userId(resolve({ removed: ['sam'] }, {})), userId(resolve({}, {})));
});
