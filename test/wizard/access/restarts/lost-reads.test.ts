import test, { type ExecutionContext } from 'ava';
import { ClusterError, type EtcdClient, endDateRole } from '#cluster';
import { endPassedGrants, readEndDates } from '../../../../wizard/access/end-dates.ts';
import { readAccess } from '../../../../wizard/access/live.ts';
import { readStoredRestarts } from '../../../../wizard/access/restarts/in-store.ts';
import { findLostReads } from '../../../../wizard/access/restarts/lost-reads.ts';
import { fromPlanPermission, toStoredPermission } from '../../../../wizard/members/client/permissions.ts';
import { startMember } from '../../../cluster/api/member.ts';
import { datesIn, formatDates, listIn, permissionsIn } from '../../decisions/access-state.ts';

const { signal } = new AbortController();
const permissions = (text: string) => permissionsIn(text).map(fromPlanPermission);

const roles = { a: 'read /a/', both: 'read /a/, read /b/', trail: 'write /t/', root: '' };
const users = { ann: 'a, trail', bob: 'a, both', cy: 'both', root: 'root' };

async function startStore(t: ExecutionContext, dates = ''): Promise<EtcdClient> {
  const client = (await startMember(t)).client();
  const { auth } = client;
  for (const [role, text] of Object.entries(roles)) {
    await auth.roleAdd(role);
    for (const each of permissions(text)) await auth.roleGrantPermission(role, toStoredPermission(each));
  }
  for (const [user, held] of Object.entries(users)) {
    await auth.userAdd(user, undefined);
    for (const role of listIn(held)) await auth.userGrantRole(user, role);
  }
  for (const date of datesIn(dates)) await auth.roleAdd(endDateRole(date));
  return client;
}

/** The users and roles that change, which are the only ones that the caller has read. Null deletes a user. */
interface Change {
  readonly users?: Readonly<Record<string, string | null>>;
  readonly roles?: Readonly<Record<string, string>>;
}

const changes: Readonly<Record<string, readonly [Change, losers: string]>> = {
  'a revoked role': [{ users: { ann: 'trail' } }, 'ann'],
  'one that is revoked together with a write-only role': [{ users: { ann: '' } }, 'ann'],
  'a deleted user': [{ users: { cy: null } }, 'cy'],
  'a write-only role': [{ users: { ann: 'a' } }, ''],
  'a role that another one covers': [{ users: { bob: 'both' } }, ''],
  'a role that is replaced by a wider one': [{ users: { ann: 'both' } }, ''],
  'a narrowed role': [{ roles: { both: 'read /a/' } }, 'bob, cy'],
  'an emptied role, for those whose other roles do not cover it': [{ roles: { a: '' } }, 'ann'],
  'a revoked role whose permissions move to another one': [
    { users: { ann: 'trail' }, roles: { trail: 'read /a/' } },
    '',
  ],
  'a role that is revoked from one user, and narrowed for the others': [
    { users: { bob: '' }, roles: { both: 'read /a/' } },
    'bob, cy',
  ],
};

for (const [title, [change, losers]] of Object.entries(changes))
  test(`lost reads: ${title}`, async (t) => {
    const client = await startStore(t);
    const query = { users: Object.keys(change.users ?? {}), roles: Object.keys(change.roles ?? {}) };
    const before = await readAccess(client, signal, query);
    const after = { users: new Map(before.users), roles: new Map(before.roles) };
    for (const [role, text] of Object.entries(change.roles ?? {})) after.roles.set(role, permissions(text));
    for (const [user, held] of Object.entries(change.users ?? {}))
      if (held === null) after.users.delete(user);
      else after.users.set(user, listIn(held));
    const found = await findLostReads(client, { before, after, hasAllUsers: false }, signal);
    t.deepEqual(found.toSorted(), listIn(losers));
  });

test('an end date revokes only its own role, and owes a restart for those who can read less', async (t) => {
  const dates = 'ann a 2031, bob a 2031, bob both 2032, cy a 2030, gone a 2030, root root 2030';
  const client = await startStore(t, dates);
  const ended = await endPassedGrants(client, new Date('2031-01-01'), signal);
  t.deepEqual(ended, datesIn('ann a 2031, bob a 2031'));
  const store = await readAccess(client, signal);
  t.deepEqual(Object.fromEntries(store.users), { ann: ['trail'], bob: ['both'], cy: ['both'], root: ['root'] });
  t.is(formatDates(store), 'ann a 2031, bob a 2031, bob both 2032', 'a date stays for a grant that is under way');
  t.like(await readStoredRestarts(client, signal), [{ entry: { users: ['ann'], at: '2031-01-01T00:00:00.000Z' } }]);
});

test('two jobs may end the same grants at once', async (t) => {
  const client = await startStore(t, 'ann trail 2030, cy both 2030');
  const ended = await Promise.all([1, 2].map(() => endPassedGrants(client, new Date('2031-01-01'), signal)));
  t.is(ended.flat().length, 2);
  const owed = await readStoredRestarts(client, signal);
  t.deepEqual(new Set(owed.map(({ entry }) => `${entry.users} ${entry.at}`)), new Set(['cy 2030-01-01T00:00:00.000Z']));
});

test('a date stays if its role could not be revoked', async (t) => {
  const client = await startStore(t, 'ann a 2030');
  client.auth.userRevokeRole = () => Promise.reject(new ClusterError('no-leader', 'the leader was lost'));
  await t.throwsAsync(endPassedGrants(client, new Date('2031-01-01'), signal), { code: 'no-leader' });
  t.deepEqual(await readEndDates(client, signal), datesIn('ann a 2030'));
});

test('a restart that a full store could not record is recorded later', async (t) => {
  const client = await startStore(t, 'ann  2031');
  await endPassedGrants(client, new Date('2031-01-01'), signal);
  t.like(await readStoredRestarts(client, signal), [{ entry: { users: ['ann'] } }]);
  t.deepEqual(await readEndDates(client, signal), []);
});
