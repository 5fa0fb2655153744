import test from 'ava';
import { Auth } from '../../../cluster/auth/auth.ts';
import { checkAccessDeclaration } from '../../../cluster/auth/declaration.ts';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.ts';
import { ClusterError, type ClusterErrorCode } from '../../../cluster/errors.ts';
import { authRevision } from '../../../cluster/numbers.ts';
import type { AccessDeclaration, AuthOperation } from '../../../cluster/operations/action.ts';
import { memoryTables } from './memory-tables.ts';
import {
  addPasswordless,
  addRole,
  addUser,
  authenticate,
  changePassword,
  deleteRole,
  deleteUser,
  disable,
  enable,
  grant,
  keys,
  permission,
  permit,
  revoke,
  unpermit,
  withRoot,
} from './operations.ts';
import { ann, situations } from './situations.ts';

function authAfter(operations: readonly AuthOperation[]) {
  const tables = memoryTables();
  const tokens = new SimpleTokenStore({ now: () => 0 });
  const auth = new Auth(tables, tokens);
  for (const operation of operations) auth.apply(operation);
  return { auth, tokens, tables };
}

const refusal = (run: () => void): ClusterErrorCode | undefined => {
  try {
    run();
    return undefined;
  } catch (error) {
    if (error instanceof ClusterError) return error.code;
    throw error;
  }
};

/** Everything that shows, and the same read again from the tables. */
const shown = (auth: Auth) => ({
  users: auth.users(),
  roles: auth.roles(),
  enabled: auth.enabled,
  revision: auth.revision,
  bootstrapped: auth.bootstrapped,
});

for (const { title, before, operation, expected } of situations) {
  test(title, (t) => {
    const { auth, tables } = authAfter(before);
    const old = shown(auth);
    const code = refusal(() => auth.apply(operation));
    t.is(code ?? (auth.revision > old.revision ? 'counts' : 'does not count'), expected);
    if (code !== undefined) t.deepEqual(shown(auth), old, 'a refused change leaves no trace');
    t.deepEqual(
      shown(new Auth(tables, new SimpleTokenStore({ now: () => 0 }))),
      shown(auth),
      'memory and tables agree',
    );
  });
}

test('users, roles and a user’s roles are listed in byte order', (t) => {
  const { auth } = authAfter([
    ...['\u{1f600}', '\uffee', 'b', 'B'].map(addUser),
    ...['z', 'y'].map(addRole),
    grant('b', 'z'),
    grant('b', 'y'),
    grant('b', 'root'),
  ]);
  t.deepEqual(
    auth.users().map(({ name }) => name),
    ['B', 'b', '\uffee', '\u{1f600}'],
  );
  t.deepEqual(
    auth.roles().map(({ name }) => name),
    ['y', 'z'],
  );
  t.deepEqual(auth.user('b')?.roles, ['root', 'y', 'z']);
});

test('permissions are listed by key, and granting a range again replaces its access', (t) => {
  const { auth } = authAfter([
    addRole('r'),
    permit('r', 'read', 'm'),
    permit('r', 'write', 'd', 'f'),
    permit('r', 'readwrite', 'd'),
    permit('r', 'write', 'm'),
    permit('r', 'read', 'd', 'f'),
  ]);
  t.deepEqual(auth.role('r')?.permissions, [
    permission('read', 'd', 'f'),
    permission('readwrite', 'd'),
    permission('write', 'm'),
  ]);
});

test('role root shows all permissions, whatever was granted', (t) => {
  const { auth } = authAfter([addRole('root'), permit('root', 'read', 'a')]);
  t.deepEqual(auth.role('root')?.permissions, [permission('readwrite', '', '\0')]);
});

test('deleting a role removes it from all users', (t) => {
  const { auth } = authAfter([...ann, addUser('ben'), grant('ben', 'reader'), deleteRole('reader')]);
  t.deepEqual(
    auth.users().map(({ roles }) => roles),
    [[], []],
  );
  t.false(auth.mayRead('ann', keys('b')));
});

for (const operation of [revoke('ann', 'reader'), deleteRole('reader')])
  test(`${operation.kind} takes away the permissions of one role, and leaves the user's others`, (t) => {
    const writer = [addRole('writer'), permit('writer', 'write', 'x'), grant('ann', 'writer')];
    const { auth } = authAfter([...ann, ...writer, operation]);
    t.deepEqual(auth.user('ann')?.roles, ['writer']);
    t.false(auth.mayRead('ann', keys('b')));
    t.true(auth.mayWrite('ann', keys('x')));
  });

test('a new password replaces the old one', (t) => {
  const { auth } = authAfter([addUser('ann'), changePassword('ann')]);
  t.like(auth.user('ann'), { passwordHash: 'new hash', noPassword: false });
});

test('a user without a password has none after one is set', (t) => {
  const { auth } = authAfter([addPasswordless('ann'), changePassword('ann')]);
  t.like(auth.user('ann'), { passwordHash: '', noPassword: true });
});

test('changes of permissions take effect immediately', (t) => {
  const { auth } = authAfter(ann);
  t.true(auth.mayRead('ann', keys('b')));
  t.false(auth.mayWrite('ann', keys('b')));
  auth.apply(permit('reader', 'write', 'b'));
  t.true(auth.mayWrite('ann', keys('b')));
  auth.apply(unpermit('reader', 'a', 'm'));
  t.false(auth.mayRead('ann', keys('b')));
  auth.apply(grant('ann', 'root'));
  t.true(auth.mayRead('ann', keys('\0', '\0')));
});

test("deleting a user or changing the password invalidates the user's tokens, and enabling or disabling auth all tokens", (t) => {
  const signedIn = [...ann, ...withRoot, authenticate('ann', 't1'), authenticate('root', 't2')];
  const left = (operation: AuthOperation) => {
    const { tokens } = authAfter([...signedIn, operation]);
    return [tokens.user('t1'), tokens.user('t2')];
  };
  t.deepEqual(left(deleteUser('ann')), [undefined, 'root']);
  t.deepEqual(left(changePassword('ann')), [undefined, 'root']);
  t.deepEqual(left(revoke('ann', 'reader')), ['ann', 'root'], 'a change of roles leaves them, as in etcd');
  t.deepEqual(left(enable), ['ann', 'root'], 'enabling twice is no switch');
  t.deepEqual(left(disable), [undefined, undefined]);
});

test('with the tables of a snapshot, users and roles are those of the snapshot, and all tokens are invalid', (t) => {
  const { auth, tokens } = authAfter([...ann, ...withRoot, authenticate('ann', 't')]);
  t.true(auth.mayRead('ann', keys('b')));
  const { tables: snapshot, auth: taken } = authAfter([...ann, unpermit('reader', 'a', 'm'), addUser('ben')]);
  auth.reload(snapshot);
  t.deepEqual(shown(auth), shown(taken));
  t.false(auth.mayRead('ann', keys('b')));
  t.is(tokens.size, 0);
  auth.apply(deleteUser('ben'));
  t.is(
    new Auth(snapshot, new SimpleTokenStore({ now: () => 0 })).user('ben'),
    undefined,
    'changes go to the new tables',
  );
});

const plan: AccessDeclaration = {
  roles: [{ name: 'app', permissions: [permission('readwrite', '/app/', '/app0')] }],
  users: [
    { name: 'root', roles: ['root'], passwordHash: '' },
    { name: 'ann', roles: ['app'], passwordHash: 'hash' },
  ],
  enable: true,
};

test('a bootstrap creates users, roles and auth in one change, and only once', (t) => {
  const { auth, tables } = authAfter([]);
  auth.bootstrap(plan);
  t.is(auth.revision, authRevision(2));
  t.true(auth.enabled && auth.mayWrite('ann', keys('/app/x')) && auth.isRoot('root'));
  t.like(auth.user('root'), { noPassword: true });
  t.like(auth.user('ann'), { passwordHash: 'hash', noPassword: false });
  t.deepEqual(
    auth.roles().map(({ name }) => name),
    ['app', 'root'],
  );
  const reopened = new Auth(tables, new SimpleTokenStore({ now: () => 0 }));
  const once = shown(reopened);
  reopened.bootstrap({ ...plan, users: [...plan.users, { name: 'eve', roles: ['root'], passwordHash: '' }] });
  t.deepEqual(shown(reopened), once);
});

test("a bootstrap may leave auth off, without root, and sorts a user's roles", (t) => {
  const { auth } = authAfter([]);
  const roles = ['b', 'a'].map((name) => ({ name, permissions: [] }));
  auth.bootstrap({ roles, users: [{ name: 'ann', roles: ['b', 'a', 'b'], passwordHash: '' }], enable: false });
  t.false(auth.enabled);
  t.is(auth.role('root'), undefined);
  t.deepEqual(auth.user('ann')?.roles, ['a', 'b']);
});

test('a bootstrap may declare role root', (t) => {
  const { auth } = authAfter([]);
  auth.bootstrap({ ...plan, roles: [...plan.roles, { name: 'root', permissions: [] }] });
  t.true(auth.isRoot('root'));
});

test('an empty bootstrap only prevents a later one', (t) => {
  const { auth } = authAfter([]);
  auth.bootstrap(undefined);
  auth.bootstrap(plan);
  t.true(auth.bootstrapped);
  t.deepEqual(auth.users(), []);
});

const faultyPlan = test.macro({
  title: (name) => `an invalid bootstrap is refused completely: ${name}`,
  exec(t, change: Partial<AccessDeclaration>, expected: ClusterErrorCode) {
    const { auth } = authAfter([addUser('old'), addRole('old')]);
    const before = shown(auth);
    t.is(
      refusal(() => auth.bootstrap({ ...plan, ...change })),
      expected,
    );
    t.deepEqual(shown(auth), before);
  },
});
const user = (name: string, ...roles: string[]) => ({ name, roles, passwordHash: '' });

test('no user root', faultyPlan, { users: [user('ann', 'app')] }, 'root-user-not-exist');
test('root without role root', faultyPlan, { users: [user('root', 'app')] }, 'root-role-not-exist');
test('an unknown role', faultyPlan, { users: [user('root', 'root', 'nope')] }, 'role-not-found');
test('a user twice', faultyPlan, { users: [...plan.users, user('ann')] }, 'user-already-exists');
test('a user who exists', faultyPlan, { users: [...plan.users, user('old')] }, 'user-already-exists');
test(
  'a role that exists',
  faultyPlan,
  { roles: [...plan.roles, { name: 'old', permissions: [] }] },
  'role-already-exists',
);
test('a role twice', faultyPlan, { roles: [...plan.roles, ...plan.roles] }, 'role-already-exists');
test('a role without a name', faultyPlan, { roles: [...plan.roles, { name: '', permissions: [] }] }, 'role-empty');
test(
  'a permission on no key',
  faultyPlan,
  { roles: [{ name: 'app', permissions: [permission('read', 'b', 'a')] }] },
  'invalid-auth-management',
);

test('a declaration with an empty name is rejected before it is proposed', (t) => {
  const roles = [...plan.roles, { name: '', permissions: [] }];
  t.throws(() => checkAccessDeclaration({ ...plan, roles }), { code: 'role-empty' });
  t.throws(() => checkAccessDeclaration({ ...plan, users: [...plan.users, user('')] }), { code: 'user-empty' });
});
