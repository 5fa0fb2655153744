// How a restore reads the access in a snapshot, and writes it back.

import test from 'ava';
import { endDateRole } from '#cluster';
import type { SnapshotAccess } from '#cluster/snapshots';
import { byName } from '../../../wizard/access/desired/facts.ts';
import { stampEvents } from '../../../wizard/access/history/events.ts';
import { historyPrefix } from '../../../wizard/access/records/history.ts';
import { type PortalUser, peoplePrefix } from '../../../wizard/access/records/people.ts';
import { decryptValue, encryptValue } from '../../../wizard/access/records/sealed.ts';
import { fromPlanPermission, toStoredPermission } from '../../../wizard/members/client/permissions.ts';
import { historyIn, toAccessCopy, toReplacement } from '../../../wizard/operations/restore/access-copy.ts';
import { identityPrefix } from '../../../wizard/plan/rules.ts';
import { datesIn, permissionsIn } from './access-state.ts';

const seal = new Uint8Array(32);
const permissions = (text: string) => permissionsIn(text).map(fromPlanPermission);
const role = (name: string, text = '') => ({ name, permissions: permissions(text).map(toStoredPermission) });
const sealed = (key: string, value: object) => [key, { value: encryptValue(seal, key, value) }] as const;
const recordOf = (name: string, ...roles: string[]): PortalUser => ({
  name,
  issuer: 'idp',
  subject: name,
  at: '',
  roles,
});

const dates = datesIn('ann team 2031');
const history = stampEvents([], [{ kind: 'signed-in', user: 'sam', by: 'sam' }], new Date(0));
const records = ['sam', 'tess', 'uma'].map((name) => recordOf(name, 'team'));
const users = [
  { name: 'ann', passwordHash: 'hash', noPassword: false, roles: ['team'] },
  { name: 'bob', passwordHash: '', noPassword: false, roles: [] },
  { name: 'cy', passwordHash: '', noPassword: true, roles: [] },
];
const roles = [role('team', 'read /a/'), ...dates.map((date) => role(endDateRole(date)))];

const snapshot = {
  users,
  roles: [...roles, role(`${identityPrefix}1`)],
  keys: new Map([
    ...records.map((record) => sealed(peoplePrefix + record.name, record)),
    ...history.map((event) => sealed(historyPrefix + event.id, event)),
  ]),
} as unknown as SnapshotAccess;

const copy = toAccessCopy(snapshot, seal);

test("a snapshot's access is read, and written back as it was, except for the cluster's identity", (t) => {
  const read = toAccessCopy(snapshot, seal);
  t.deepEqual(read, {
    users: new Map(users.map((user) => [user.name, user.roles])),
    roles: new Map([['team', permissions('read /a/')]]),
    dates,
    passwords: new Map([['ann', 'hash']]),
    records: byName(records),
  });
  t.deepEqual(historyIn(snapshot, seal), history);
  t.deepEqual(toReplacement(read, read, [snapshot], seal), { users, roles, values: new Map() });
});

test('without a portal, its records stay as they are', (t) => {
  const read = toAccessCopy(snapshot, undefined);
  t.is(read.records, undefined);
  t.deepEqual(historyIn(snapshot, undefined), []);
  t.deepEqual(toReplacement(read, read, [snapshot], undefined).values, new Map());
});

test('a hash that a user without a password has left behind does not become a password', (t) => {
  const stale = { ...snapshot, users: [{ name: 'cy', passwordHash: 'hash', noPassword: true, roles: [] }] };
  t.deepEqual(toAccessCopy(stale, seal).passwords, new Map());
});

test('roles and permissions are in the order in which etcd searches them, and a new user has no password', (t) => {
  const access = {
    users: new Map([
      ['cy', []],
      ['dee', ['b', 'a', 'Z']],
    ]),
    roles: new Map([['a', permissions('read /b/, write /a/, write /b/')]]),
    passwords: new Map([['cy', 'new']]),
    records: undefined,
  };
  const written = toReplacement(access, copy, [snapshot], seal);
  t.deepEqual(written.users, [
    { name: 'cy', passwordHash: 'new', noPassword: false, roles: [] },
    { name: 'dee', passwordHash: '', noPassword: true, roles: ['Z', 'a', 'b'] },
  ]);
  t.deepEqual(written.roles, [role('a', 'write /a/, readwrite /b/')]);
});

test("the portal's records are changed, added and deleted", (t) => {
  const wanted = [recordOf('sam'), recordOf('tess', 'team'), recordOf('vic')];
  const { values } = toReplacement({ ...copy, records: byName(wanted) }, copy, [snapshot], seal);
  const written = [...values].map(([key, value]) => [
    key.slice(peoplePrefix.length),
    value && decryptValue(seal, key, value),
  ]);
  t.deepEqual(Object.fromEntries(written), { sam: wanted[0], uma: undefined, vic: wanted[2] });
});
