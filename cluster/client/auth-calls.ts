import { ClusterError, hasCode } from '../errors.ts';
import { type AuthRevision, authRevision } from '../numbers.ts';
import type { Permission } from '../operations/action.ts';
import type { KeyRange } from '../operations/kv.ts';
import { int64ToNumber, keyRangeFields, permissionMessage, permissionOf } from '../wire/fields.ts';
import { authMethods } from '../wire/services.ts';
import type { CallOptions } from './channel.ts';
import type { FailoverCaller } from './cluster-calls.ts';
import { mayHaveEtcd34 } from './cluster-version.ts';

export interface AuthState {
  readonly enabled: boolean;
  /**
   * The auth revision. It is known only if all members run etcd 3.5 or later. The included store, and etcd before 3.7,
   * report it only to root.
   */
  readonly revision?: AuthRevision;
}

/** Users, roles and permissions of a cluster. All calls throw ClusterError, with a code for etcd's reason. */
export class AuthClient {
  readonly #calls: FailoverCaller;

  /** @internal Created by EtcdClient. */
  constructor(calls: FailoverCaller) {
    this.#calls = calls;
  }

  /** Requires a user `root` with the role `root`. */
  async enable(options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(authMethods.authEnable, {}, 'once', options);
  }

  async disable(options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(authMethods.authDisable, {}, 'once', options);
  }

  /**
   * Whether auth is enabled. Works for any user: etcd 3.5 and 3.6 respond only to root, but being refused also means
   * that it is enabled.
   *
   * etcd 3.4 lacks the call, and panics at the log entry that a 3.5 member writes for it. So if any member may run 3.4,
   * this signs in with a wrong password, and infers the state from the error.
   */
  async status(options?: CallOptions): Promise<AuthState> {
    try {
      if (await mayHaveEtcd34(this.#calls, options)) return { enabled: await this.#enabledByRefusal(options) };
      const response = await this.#calls.anywhere(authMethods.authStatus, {}, 'repeatable', options);
      return { enabled: response.enabled, revision: authRevision(int64ToNumber(response.authRevision)) };
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      if (['user-empty', 'user-not-found', 'permission-denied'].includes(error.code)) return { enabled: true };
      if (error.code !== 'unimplemented') throw error;
    }
    return { enabled: await this.#enabledByRefusal(options) };
  }

  async #enabledByRefusal(options?: CallOptions): Promise<boolean> {
    try {
      await this.authenticate('root', '', options);
      return true;
    } catch (error) {
      if (hasCode(error, 'auth-not-enabled')) return false;
      if (hasCode(error, 'auth-failed')) return true;
      throw error;
    }
  }

  /** Returns a token for `EtcdClient.useToken`. */
  async authenticate(name: string, password: string, options?: CallOptions): Promise<string> {
    const { token } = await this.#calls.anywhere(authMethods.authenticate, { name, password }, 'repeatable', options);
    return token;
  }

  /** Without a password, the user can only sign in with a certificate whose CN is the name. */
  async userAdd(name: string, password: string | undefined, options?: CallOptions): Promise<void> {
    const request = { name, password: password ?? '', options: { noPassword: password === undefined } };
    await this.#calls.anywhere(authMethods.userAdd, request, 'once', options);
  }

  /** Returns the user's roles. */
  async userGet(name: string, options?: CallOptions): Promise<readonly string[]> {
    const { roles } = await this.#calls.anywhere(authMethods.userGet, { name }, 'repeatable', options);
    return roles;
  }

  async userList(options?: CallOptions): Promise<readonly string[]> {
    const { users } = await this.#calls.anywhere(authMethods.userList, {}, 'repeatable', options);
    return users;
  }

  async userDelete(name: string, options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(authMethods.userDelete, { name }, 'once', options);
  }

  /** @returns The store's revision at the change, which does not raise it. */
  async userChangePassword(name: string, password: string, options?: CallOptions): Promise<number> {
    const { header } = await this.#calls.anywhere(authMethods.userChangePassword, { name, password }, 'once', options);
    // The change has invalidated this client's token, so the client has to sign in with the new password.
    const { login } = this.#calls;
    if (login?.user === name) this.#calls.login = { ...login, password };
    return int64ToNumber(header?.revision ?? 0);
  }

  async userGrantRole(user: string, role: string, options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(authMethods.userGrantRole, { user, role }, 'once', options);
  }

  async userRevokeRole(user: string, role: string, options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(authMethods.userRevokeRole, { name: user, role }, 'once', options);
  }

  async roleAdd(name: string, options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(authMethods.roleAdd, { name }, 'once', options);
  }

  /** Returns the role's permissions. */
  async roleGet(role: string, options?: CallOptions): Promise<readonly Permission[]> {
    const { perm } = await this.#calls.anywhere(authMethods.roleGet, { role }, 'repeatable', options);
    return perm.map(permissionOf);
  }

  async roleList(options?: CallOptions): Promise<readonly string[]> {
    const { roles } = await this.#calls.anywhere(authMethods.roleList, {}, 'repeatable', options);
    return roles;
  }

  async roleDelete(role: string, options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(authMethods.roleDelete, { role }, 'once', options);
  }

  /** Replaces the role's permission for exactly this range, if there is one. */
  async roleGrantPermission(role: string, permission: Permission, options?: CallOptions): Promise<void> {
    const request = { name: role, perm: permissionMessage(permission) };
    await this.#calls.anywhere(authMethods.roleGrantPermission, request, 'once', options);
  }

  async roleRevokePermission(role: string, range: KeyRange, options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(authMethods.roleRevokePermission, { role, ...keyRangeFields(range) }, 'once', options);
  }
}
