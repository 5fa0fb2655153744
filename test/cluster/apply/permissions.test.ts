import test from 'ava';
import { PermissionChecker } from '../../../cluster/apply/permissions.ts';
import { Auth } from '../../../cluster/auth/auth.ts';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.ts';
import { ClusterError, type ClusterErrorCode } from '../../../cluster/errors.ts';
import { authRevision, memberId, revision } from '../../../cluster/numbers.ts';
import type { Action, Caller } from '../../../cluster/operations/action.ts';
import { memoryTables } from '../auth/memory-tables.ts';
import * as op from '../auth/operations.ts';
import { annsGrants, grants, holes } from './grants.ts';
import { inside, put, range, remove, txn } from './kv-words.ts';

function fixture(enabled = true) {
  const auth = new Auth(memoryTables(), new SimpleTokenStore({ now: () => 0 }));
  for (const operation of annsGrants) auth.apply(operation);
  if (!enabled) auth.apply(op.disable);
  const permissions = new PermissionChecker(auth, { keysOf: () => [] });
  const caller = (user: string): Caller => ({ user, authRevision: auth.revision });
  return { auth, permissions, caller };
}

const verdict = (check: () => void): ClusterErrorCode | 'allowed' => {
  try {
    check();
    return 'allowed';
  } catch (error) {
    if (error instanceof ClusterError) return error.code;
    throw error;
  }
};

for (const { title, action, expected } of [...grants, ...holes]) {
  test(`a user with read-write on [b, d), read on [d, f) and write on x: ${title}`, (t) => {
    const { permissions, caller } = fixture();
    t.is(
      verdict(() => permissions.checkAction(caller('ann'), action)),
      expected,
    );
    t.is(
      verdict(() => permissions.checkAction(caller('root'), action)),
      'allowed',
      'root may do everything',
    );
  });
}

test('GHSA-xg4h-6gfc-h4m8: permission for one key does not include the keys after it', (t) => {
  const { auth, permissions, caller } = fixture();
  auth.apply(op.permit('app', 'read', 'k'));
  const readable = (key: string, end?: string) =>
    verdict(() => permissions.checkRead(caller('ann'), op.keys(key, end)));
  t.is(readable('k'), 'allowed');
  t.is(readable('k', '\0'), 'permission-denied');
  t.is(readable('k', 'l'), 'permission-denied');
  t.is(readable('\0', '\0'), 'permission-denied');
});

const alarm = { kind: 'alarm', member: memberId(1n), alarm: 'no-space' } as const;

const administration: readonly Action[] = [
  { kind: 'compact', revision: revision(1) },
  op.enable,
  op.disable,
  op.addUser('eve'),
  op.deleteUser('ann'),
  op.changePassword('ann'),
  op.grant('ann', 'root'),
  op.revoke('ann', 'app'),
  op.addRole('r'),
  op.deleteRole('app'),
  op.permit('app', 'read', '\0', '\0'),
  op.unpermit('app', 'x'),
  { kind: 'bootstrap', access: undefined },
  { ...alarm, change: 'activate' },
];

for (const action of administration) {
  test(`CVE-2026-33413: ${action.kind} needs root`, (t) => {
    const { permissions, caller } = fixture();
    const by = (who: Caller | undefined) => verdict(() => permissions.checkAction(who, action));
    t.is(by(caller('root')), 'allowed');
    t.is(by(caller('ann')), 'permission-denied');
    t.is(by(caller('nobody')), 'user-not-found');
    t.is(by(undefined), 'user-empty');
    t.is(by(caller('')), 'user-empty');
  });
}

test('a caller that was authenticated before a change of users or roles cannot access keys', (t) => {
  const { auth, permissions, caller } = fixture();
  const [ann, root] = [caller('ann'), caller('root')];
  auth.apply(op.addUser('ben'));
  t.is(
    verdict(() => permissions.checkAction(ann, put('b'))),
    'auth-old-revision',
  );
  t.is(
    verdict(() => permissions.checkRead(ann, op.keys('b'))),
    'auth-old-revision',
  );
  t.is(
    verdict(() => permissions.checkTxn(root, txn({}))),
    'auth-old-revision',
    'root as well',
  );
  t.is(
    verdict(() => permissions.checkAction(caller('ann'), put('b'))),
    'allowed',
    'identified again',
  );
});

test('an administrator’s own changes do not invalidate the next one, as in etcd', (t) => {
  const { auth, permissions, caller } = fixture();
  const root = caller('root');
  auth.apply(op.addUser('ben'));
  t.is(
    verdict(() => permissions.checkAction(root, op.addUser('eve'))),
    'allowed',
  );
});

test('keys need an authenticated, existing user', (t) => {
  const { permissions, caller } = fixture();
  for (const action of [put('b'), remove('b'), txn({ success: [range('b')] })]) {
    t.is(
      verdict(() => permissions.checkAction(undefined, action)),
      'user-empty',
    );
    t.is(
      verdict(() => permissions.checkAction(caller('nobody'), action)),
      'permission-denied',
    );
  }
  t.is(
    verdict(() => permissions.checkRead(undefined, op.keys('b'))),
    'user-empty',
  );
  t.is(
    verdict(() => permissions.checkRead(caller('nobody'), op.keys('b'))),
    'permission-denied',
  );
});

test('with auth disabled everything is allowed', (t) => {
  const { permissions } = fixture(false);
  for (const action of [...administration, put('a'), inside(2, remove('a', '\0', true))]) {
    t.is(
      verdict(() => permissions.checkAction(undefined, action)),
      'allowed',
    );
  }
  t.is(
    verdict(() => permissions.checkRead(undefined, op.keys('\0', '\0'))),
    'allowed',
  );
  t.is(
    verdict(() => permissions.checkAdmin(undefined)),
    'allowed',
  );
  t.notThrows(() => permissions.checkTxn(undefined, txn({ success: [range('a')] })));
  t.notThrows(() => permissions.checkRoleGet(undefined, 'app'));
});

test('a login fails if users or roles changed after the password was checked', (t) => {
  const { auth, permissions, caller } = fixture();
  const ann = caller('ann');
  const signIn = op.authenticate('ann', 'token');
  t.is(
    verdict(() => permissions.checkAction(ann, signIn)),
    'allowed',
  );
  t.is(
    verdict(() => permissions.checkAction(caller('ben'), signIn)),
    'permission-denied',
  );
  t.is(
    verdict(() => permissions.checkAction(undefined, signIn)),
    'user-empty',
  );
  auth.apply(op.changePassword('ann'));
  t.is(
    verdict(() => permissions.checkAction(ann, signIn)),
    'auth-old-revision',
  );
});

test('users can see themselves and their roles, and root can see all', (t) => {
  const { auth, permissions, caller } = fixture();
  auth.apply(op.addRole('other'));
  const user = (who: Caller | undefined, name: string) => verdict(() => permissions.checkUserGet(who, name));
  const role = (who: Caller | undefined, name: string) => verdict(() => permissions.checkRoleGet(who, name));
  t.is(user(caller('ann'), 'ann'), 'allowed');
  t.is(user(caller('ann'), 'root'), 'permission-denied');
  t.is(user(caller('ann'), 'unknown'), 'permission-denied');
  t.is(user(caller('root'), 'ann'), 'allowed');
  t.is(user(undefined, ''), 'user-empty');
  t.is(role(caller('ann'), 'app'), 'allowed');
  t.is(role(caller('ann'), 'other'), 'permission-denied');
  t.is(role(caller('root'), 'other'), 'allowed');
  t.is(role(caller('nobody'), 'app'), 'user-not-found');
  t.is(role(undefined, 'app'), 'user-empty');
});

test('members’ own proposals need no user: their attributes, and a repeated bootstrap', (t) => {
  const { auth, permissions } = fixture();
  const attributes: Action = { kind: 'member-attributes', id: memberId(1n), name: 'm1', clientUrls: [] };
  const bootstrap: Action = { kind: 'bootstrap', access: undefined };
  t.is(
    verdict(() => permissions.checkAction(undefined, attributes)),
    'allowed',
  );
  t.is(
    verdict(() => permissions.checkAction(undefined, bootstrap)),
    'user-empty',
  );
  auth.bootstrap(undefined);
  t.is(
    verdict(() => permissions.checkAction(undefined, bootstrap)),
    'allowed',
  );
});

test('members compact and raise alarms without a user', (t) => {
  const { permissions } = fixture();
  t.notThrows(() => permissions.checkAction(undefined, { kind: 'compact', revision: revision(1), own: true }));
  t.notThrows(() => permissions.checkAction(undefined, { ...alarm, change: 'raise' }));
});

test('a caller from before auth was enabled must authenticate afterwards', (t) => {
  const { auth, permissions } = fixture(false);
  auth.apply(op.enable);
  t.is(
    verdict(() => permissions.checkAction(undefined, put('b'))),
    'user-empty',
  );
  t.is(
    verdict(() => permissions.checkAction({ user: 'ann', authRevision: authRevision(1) }, put('b'))),
    'auth-old-revision',
  );
});
