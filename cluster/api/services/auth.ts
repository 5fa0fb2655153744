import type { PasswordHasher } from '../../auth/passwords.ts';
import { randomTokenPrefix } from '../../auth/tokens.ts';
import { ClusterError, hasCode } from '../../errors.ts';
import type { Caller } from '../../operations/action.ts';
import { keyRangeOf, permissionMessage, permissionOf } from '../../wire/fields.ts';
import type { authMethods } from '../../wire/services.ts';
import type { CallContext, Handlers } from '../context.ts';
import type { RequestRunner } from './request-runner.ts';

/** How often a sign-in checks the password. It starts again if users or roles change before it is applied. */
const maxSignIn = 3;

async function signIn(runner: RequestRunner, name: string, password: string, context: CallContext) {
  const { consensus, authenticator } = runner.state;
  await consensus.linearize(context.signal);
  for (let attempt = 1; ; attempt++) {
    const caller = await authenticator.signIn(name, password, context);
    try {
      return await makeToken(runner, caller, context);
    } catch (error) {
      if (attempt === maxSignIn || !hasCode(error, 'auth-old-revision')) throw error;
    }
  }
}

/** Issues a token for the user who signs in, regardless of the call's certificate or older token. */
async function makeToken(runner: RequestRunner, caller: Caller, context: CallContext) {
  const signed = await runner.state.authenticator.sign(caller);
  if (signed !== undefined) return { header: runner.header(), token: signed };
  const action = { kind: 'authenticate', user: caller.user, token: randomTokenPrefix() } as const;
  const { result, revision } = await runner.state.consensus.propose(action, caller, context);
  if (result.kind !== 'authenticated') throw new Error(`a sign-in returned "${result.kind}"`);
  return { header: runner.header(revision), token: result.token };
}

/** Implements etcdserverpb.Auth. */
export function authHandlers(runner: RequestRunner): Handlers<typeof authMethods> {
  const { auth, permissions } = runner.state;
  return {
    authEnable: (_, context) => runner.change({ kind: 'auth-enable' }, context),
    authDisable: (_, context) => runner.change({ kind: 'auth-disable' }, context),

    authStatus: (_, context) =>
      runner.readLinearized(context, (caller) => {
        permissions.checkAdmin(caller);
        return { header: runner.header(), enabled: auth.enabled, authRevision: auth.revision };
      }),

    authenticate: ({ name, password }, context) => signIn(runner, name, password, context),
    ...userHandlers(runner),
    ...roleHandlers(runner),
  };
}

type UserMethods = Extract<keyof typeof authMethods, `user${string}`>;

/** The user methods of etcdserverpb.Auth. */
function userHandlers(runner: RequestRunner): Handlers<typeof authMethods, UserMethods> {
  const { auth, permissions, passwords } = runner.state;
  /** Checks the permission before a password is hashed, which is expensive. The applier checks it again. */
  const checkAdmin = async (context: CallContext): Promise<void> =>
    permissions.checkAdmin(await runner.caller(context));

  return {
    async userAdd({ name, password, hashedPassword, options }, context) {
      await checkAdmin(context);
      if (name === '') throw new ClusterError('user-empty', 'a user needs a name');
      const noPassword = options?.noPassword ?? false;
      const passwordHash = noPassword ? '' : await passwordHashOf(passwords, { password, hashedPassword }, context);
      return runner.change({ kind: 'user-add', user: name, passwordHash, noPassword }, context);
    },

    userGet: ({ name }, context) =>
      runner.readLinearized(context, (caller) => {
        permissions.checkUserGet(caller, name);
        const user = auth.user(name);
        if (user === undefined)
          throw new ClusterError('user-not-found', `user "${name}" does not exist`, { user: name });
        return { header: runner.header(), roles: [...user.roles] };
      }),

    userList: (_, context) =>
      runner.readLinearized(context, (caller) => {
        permissions.checkAdmin(caller);
        return { header: runner.header(), users: auth.users().map(({ name }) => name) };
      }),

    userDelete: ({ name }, context) => runner.change({ kind: 'user-delete', user: name }, context),

    async userChangePassword({ name, password, hashedPassword }, context) {
      await checkAdmin(context);
      const passwordHash = await passwordHashOf(passwords, { password, hashedPassword }, context);
      return runner.change({ kind: 'user-change-password', user: name, passwordHash, noPassword: false }, context);
    },

    userGrantRole: ({ user, role }, context) => runner.change({ kind: 'user-grant-role', user, role }, context),

    userRevokeRole: ({ name, role }, context) => runner.change({ kind: 'user-revoke-role', user: name, role }, context),
  };
}

type RoleMethods = Extract<keyof typeof authMethods, `role${string}`>;

/** The role methods of etcdserverpb.Auth. */
function roleHandlers(runner: RequestRunner): Handlers<typeof authMethods, RoleMethods> {
  const { auth, permissions } = runner.state;

  return {
    roleAdd: ({ name }, context) => runner.change({ kind: 'role-add', role: name }, context),

    roleGet: ({ role: name }, context) =>
      runner.readLinearized(context, (caller) => {
        permissions.checkRoleGet(caller, name);
        const role = auth.role(name);
        if (role === undefined)
          throw new ClusterError('role-not-found', `role "${name}" does not exist`, { role: name });
        return { header: runner.header(), perm: role.permissions.map(permissionMessage) };
      }),

    roleList: (_, context) =>
      runner.readLinearized(context, (caller) => {
        permissions.checkAdmin(caller);
        return { header: runner.header(), roles: auth.roles().map(({ name }) => name) };
      }),

    roleDelete: ({ role }, context) => runner.change({ kind: 'role-delete', role }, context),

    async roleGrantPermission({ name, perm }, context) {
      if (!perm) throw new ClusterError('permission-not-given', 'the request grants no permission');
      return runner.change({ kind: 'role-grant-permission', role: name, permission: permissionOf(perm) }, context);
    },

    roleRevokePermission: ({ role, ...range }, context) =>
      runner.change({ kind: 'role-revoke-permission', role, ...keyRangeOf(range) }, context),
  };
}

interface Given {
  readonly password: string;
  /** A bcrypt hash in base64, from clients that hash passwords themselves (etcd 3.5). */
  readonly hashedPassword: string;
}

const bcryptHash = /^\$2[aby]\$\d\d\$[./A-Za-z0-9]{53}$/;

/**
 * Returns the hash to be stored. It is computed before the proposal, because the log must not contain passwords. A hash
 * also needs a random salt, and applying an entry must be deterministic.
 * @throws {@link ClusterError} `invalid-argument`, `too-many-requests`
 */
async function passwordHashOf(
  passwords: PasswordHasher,
  { password, hashedPassword }: Given,
  context: CallContext,
): Promise<string> {
  // As in etcd, an empty password is valid: clients older than no_password use it for users that sign in with
  // certificates.
  if (password !== '' || hashedPassword === '') return passwords.hash(password, context);
  const hash = Buffer.from(hashedPassword, 'base64').toString('latin1');
  if (bcryptHash.test(hash)) return hash;
  throw new ClusterError('invalid-argument', 'the hashed password is not the base64 form of a bcrypt hash');
}
