import type { AuthRevision } from '../numbers.ts';
import type { AccessDeclaration, AuthOperation } from '../operations/action.ts';
import { containsInterval, type IntervalSet, intervalOf, union } from '../operations/intervals.ts';
import type { KeyRange } from '../operations/kv.ts';
import type { TableSource } from '../tables.ts';
import { applyAuthOperation, rootUserName } from './changes.ts';
import { applyAccessDeclaration } from './declaration.ts';
import { AuthStore, type Role, type User } from './directory.ts';
import type { EndDateIndex } from './end-date-index.ts';
import type { SimpleTokenStore } from './tokens.ts';

interface Grants {
  readonly read: IntervalSet;
  readonly write: IntervalSet;
}

const nothing: Grants = { read: [], write: [] };

/** As in etcd, role `root` is always shown with all permissions, whatever it was granted. */
const rootPermissions: Role['permissions'] = [{ access: 'readwrite', key: new Uint8Array(), end: Uint8Array.of(0) }];

/** Users, roles and permissions of the cluster. Only apply/ changes them. */
export class Auth {
  readonly #directory: AuthStore;
  readonly #tokens: SimpleTokenStore;
  /** Each user's merged permissions. They are computed on first use, and cleared with every change. */
  readonly #grants = new Map<string, Grants>();

  /** @param tokens - this member's own tokens, which are not replicated. They are updated when users change. */
  constructor(tables: TableSource, tokens: SimpleTokenStore) {
    this.#directory = new AuthStore(tables);
    this.#tokens = tokens;
  }

  get enabled(): boolean {
    return this.#directory.enabled;
  }

  get revision(): AuthRevision {
    return this.#directory.revision;
  }

  /** Whether the plan's access section was applied to this cluster. */
  get bootstrapped(): boolean {
    return this.#directory.bootstrapped;
  }

  get endDates(): Pick<EndDateIndex, 'size' | 'earliest' | 'passed'> {
    return this.#directory.endDates;
  }

  user(name: string): User | undefined {
    return this.#directory.user(name);
  }

  role(name: string): Role | undefined {
    const role = this.#directory.role(name);
    return role?.name === rootUserName ? { name: rootUserName, permissions: rootPermissions } : role;
  }

  /** Sorted by name, in byte order. */
  users(): readonly User[] {
    return this.#directory.users();
  }

  /** Sorted by name, in byte order. */
  roles(): readonly Role[] {
    return this.#directory.roles();
  }

  isRoot(user: string): boolean {
    return this.user(user)?.roles.includes(rootUserName) ?? false;
  }

  /** Whether the user may read every key of the range. Unknown users have no permissions. */
  mayRead(user: string, range: KeyRange): boolean {
    return this.isRoot(user) || containsInterval(this.#grantsOf(user).read, intervalOf(range));
  }

  mayWrite(user: string, range: KeyRange): boolean {
    return this.isRoot(user) || containsInterval(this.#grantsOf(user).write, intervalOf(range));
  }

  /**
   * Applies a permitted operation. If it throws a ClusterError, nothing has changed. For `authenticate`, `token` must
   * be the complete token.
   */
  apply(operation: AuthOperation): void {
    const wasEnabled = this.enabled;
    applyAuthOperation(this.#directory, operation);
    this.#grants.clear();
    if (this.enabled !== wasEnabled) this.#tokens.dropAll();
    if (operation.kind === 'authenticate') this.#tokens.assign(operation.token, operation.user);
    if (operation.kind === 'user-delete' || operation.kind === 'user-change-password') {
      this.#tokens.dropUser(operation.user);
    }
  }

  /** Applies a plan's access section once; later calls do nothing. If it throws a ClusterError, nothing has changed. */
  bootstrap(declaration: AccessDeclaration | undefined): void {
    if (this.bootstrapped) return;
    if (declaration !== undefined) applyAccessDeclaration(this.#directory, declaration);
    this.#directory.markBootstrapped();
    this.#grants.clear();
  }

  /**
   * Switches to the tables of an installed snapshot. Drops all tokens, because the snapshot does not show which
   * passwords have changed meanwhile.
   */
  reload(tables: TableSource): void {
    this.#directory.reload(tables);
    this.#grants.clear();
    this.#tokens.dropAll();
  }

  #grantsOf(user: string): Grants {
    const known = this.#grants.get(user);
    if (known !== undefined) return known;
    const account = this.user(user);
    if (account === undefined) return nothing;
    const permissions = account.roles.flatMap((role) => this.#directory.role(role)?.permissions ?? []);
    const grants = {
      read: union(permissions.filter(({ access }) => access !== 'write').map(intervalOf)),
      write: union(permissions.filter(({ access }) => access !== 'read').map(intervalOf)),
    };
    this.#grants.set(user, grants);
    return grants;
  }
}
