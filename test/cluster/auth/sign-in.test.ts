import test from 'ava';
import { Auth } from '../../../cluster/auth/auth.ts';
import { Authenticator } from '../../../cluster/auth/authenticator.ts';
import { PasswordHasher } from '../../../cluster/auth/passwords.ts';
import { formatSimpleToken, randomTokenPrefix, SimpleTokenStore, tokenIndex } from '../../../cluster/auth/tokens.ts';
import { index } from '../../../cluster/numbers.ts';
import { memoryTables } from './memory-tables.ts';
import { addPasswordless, addUser, authenticate, disable, withRoot } from './operations.ts';

const signal = new AbortController().signal;

function fixture({ clientCertAuth = true } = {}) {
  const clock = { ms: 0 };
  const applied = { index: 10, whenCaughtUp: () => {} };
  const tokens = new SimpleTokenStore({ now: () => clock.ms, ttlMs: 1000, maxTokens: 3 });
  const auth = new Auth(memoryTables(), tokens);
  const passwords = new PasswordHasher(4);
  const linearize = async () => applied.whenCaughtUp();
  const appliedIndex = () => index(applied.index);
  const authenticator = new Authenticator({ auth, tokens, passwords, clientCertAuth, appliedIndex, linearize });
  for (const operation of [addUser('ann'), ...withRoot]) auth.apply(operation);
  return { clock, applied, tokens, auth, passwords, authenticator };
}

test('a token consists of sixteen random letters and the index of its log entry', (t) => {
  const token = formatSimpleToken(randomTokenPrefix(), 73);
  t.regex(token, /^[a-zA-Z]{16}\.73$/);
  t.not(randomTokenPrefix(), randomTokenPrefix());
  t.is(tokenIndex(token), 73);
  for (const other of [
    '',
    'x',
    'a.1',
    `${randomTokenPrefix()}.`,
    `${randomTokenPrefix()}.-1`,
    `${randomTokenPrefix()}.1e9`,
    `${token} `,
  ]) {
    t.is(tokenIndex(other), undefined, other);
  }
});

test('a token expires some time after its last use', (t) => {
  const { clock, tokens } = fixture();
  tokens.assign('t', 'ann');
  clock.ms = 999;
  t.is(tokens.user('t'), 'ann');
  clock.ms = 1998;
  t.is(tokens.user('t'), 'ann');
  clock.ms = 2998;
  t.is(tokens.user('t'), undefined);
  tokens.assign('u', 'ann');
  t.is(tokens.size, 1, 'the expired one is gone');
});

test('at the maximum number of tokens, the least recently used one is removed', (t) => {
  const { tokens } = fixture();
  for (const token of ['t1', 't2', 't3']) tokens.assign(token, 'ann');
  tokens.user('t1');
  tokens.assign('t4', 'ann');
  t.deepEqual(
    ['t1', 't2', 't3', 't4'].map((token) => tokens.user(token)),
    ['ann', undefined, 'ann', 'ann'],
  );
});

test('a token takes precedence over the certificate', async (t) => {
  const { auth, authenticator } = fixture();
  auth.apply(authenticate('ann', 't'));
  const { revision: authRevision } = auth;
  t.deepEqual(await authenticator.identify({ token: 't', commonName: 'root' }, signal), { user: 'ann', authRevision });
  t.deepEqual(await authenticator.identify({ commonName: 'root' }, signal), { user: 'root', authRevision });
  await t.throwsAsync(authenticator.identify({ token: 'bad', commonName: 'root' }, signal), {
    code: 'invalid-auth-token',
  });
});

test('a certificate identifies no user without client-cert-auth or with an empty CN', async (t) => {
  t.is(await fixture({ clientCertAuth: false }).authenticator.identify({ commonName: 'root' }, signal), undefined);
  t.is(await fixture().authenticator.identify({ commonName: '' }, signal), undefined);
});

test('with auth disabled nobody is authenticated, not even with a valid token', async (t) => {
  const { auth, authenticator } = fixture();
  auth.apply(disable);
  t.is(await authenticator.identify({ token: 'bad', commonName: 'root' }, signal), undefined);
});

test('a token from a member that is ahead is accepted once its log entry is applied', async (t) => {
  const { applied, auth, authenticator } = fixture();
  const token = formatSimpleToken(randomTokenPrefix(), 11);
  applied.whenCaughtUp = () => auth.apply(authenticate('ann', token));
  t.like(await authenticator.identify({ token }, signal), { user: 'ann' });
});

test('an unknown token from an applied log entry is rejected immediately', async (t) => {
  const { applied, authenticator } = fixture();
  applied.whenCaughtUp = () => t.fail();
  for (const token of [formatSimpleToken(randomTokenPrefix(), 10), 'nonsense', 'x'.repeat(10_000)]) {
    await t.throwsAsync(authenticator.identify({ token }, signal), { code: 'invalid-auth-token' });
  }
});

test('only the right password is accepted; the error does not tell whether the user exists', async (t) => {
  const { auth, authenticator, passwords } = fixture();
  const passwordHash = await passwords.hash('secret');
  auth.apply({ kind: 'user-change-password', user: 'ann', passwordHash, noPassword: false });
  auth.apply(addPasswordless('bare'));
  t.deepEqual(await authenticator.signIn('ann', 'secret'), { user: 'ann', authRevision: auth.revision });
  const failures = [
    authenticator.signIn('ann', 'wrong'),
    authenticator.signIn('eve', ''),
    authenticator.signIn('bare', ''),
  ];
  for (const failure of failures) {
    await t.throwsAsync(failure, { code: 'auth-failed', message: 'wrong user name or password' });
  }
  auth.apply(disable);
  await t.throwsAsync(authenticator.signIn('ann', 'secret'), { code: 'auth-not-enabled' });
});

test('a login has the auth revision from before the password was checked', async (t) => {
  const { auth, authenticator, passwords } = fixture();
  const passwordHash = await passwords.hash('secret');
  auth.apply({ kind: 'user-change-password', user: 'ann', passwordHash, noPassword: false });
  const before = auth.revision;
  const signIn = authenticator.signIn('ann', 'secret');
  auth.apply(addUser('ben'));
  t.is((await signIn).authRevision, before);
  t.true(auth.revision > before);
});

test('an empty password is valid, as in etcd', async (t) => {
  const passwords = new PasswordHasher(4);
  const account = { passwordHash: await passwords.hash(''), noPassword: false };
  t.true(await passwords.check(account, ''));
  t.false(await passwords.check(account, 'x'));
});

test('a password hash of etcd 3.4.23 is accepted', async (t) => {
  const passwordHash = '$2a$10$fEuOHSIF/wkkKrMHLpOof.p9d.zUyV0jyIVgITDNdFl6iysPB5HHW';
  t.true(await new PasswordHasher().check({ passwordHash, noPassword: false }, 'r'));
});

test('a password that bcrypt would truncate is refused', async (t) => {
  await t.throwsAsync(new PasswordHasher(4).hash('é'.repeat(37)), { code: 'invalid-argument', message: /74 bytes/ });
});

test('200 simultaneous logins are all checked', async (t) => {
  const passwords = new PasswordHasher(4);
  const account = { passwordHash: await passwords.hash('x'), noPassword: false };
  const results = await Promise.all(Array.from({ length: 200 }, () => passwords.check(account, 'x')));
  t.true(results.every(Boolean));
});

for (const [requestBytes, accepted] of [
  [20, 10_000],
  [1024 ** 2, 40],
] as const)
  test(`${accepted} logins of ${requestBytes} bytes may be pending, and cancelled ones leave the queue`, async (t) => {
    const passwords = new PasswordHasher(4);
    const callers = Array.from({ length: accepted + 1 }, () => new AbortController());
    const checks = callers.map(({ signal }) =>
      passwords.check(undefined, 'x', { signal, requestBytes }).catch(({ code }: { code: string }) => code),
    );
    for (const caller of callers) caller.abort('deadline');
    const results = await Promise.all(checks);
    t.deepEqual(
      results.filter((result) => result !== 'cancelled'),
      [false, false, 'too-many-requests'],
    );
    t.false(await passwords.check(undefined, 'x'), 'there is room again afterwards');
  });
