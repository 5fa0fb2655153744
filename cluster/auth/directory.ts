// The replicated state of auth/, with etcd's names for tables and keys:
//
//   auth       authEnabled -> 0 | 1 · authRevision -> 8 bytes, big-endian · bootstrapped -> 1
//   authUsers  name -> User         · authRoles    -> name -> Role
//
// It is also kept in memory, because every request needs it and there are few users.

import assert from 'node:assert/strict';
import { encodeUint64 } from '../bytes.ts';
import { type AuthRevision, authRevision } from '../numbers.ts';
import type { Permission } from '../operations/action.ts';
import type { Table, TableSource } from '../tables.ts';
import { permissionMessage, permissionOf } from '../wire/fields.ts';
import { authpb } from '../wire/generated/messages.js';
import { EndDateIndex } from './end-date-index.ts';

const key = (text: string): Uint8Array => Buffer.from(text, 'utf8');
const enabledKey = key('authEnabled');
const revisionKey = key('authRevision');
const bootstrappedKey = key('bootstrapped');

/** Users, roles and settings, in tables and in memory. Does no validation. */
export class AuthStore {
  readonly endDates = new EndDateIndex();
  #auth: Table;
  #userTable: Table;
  #roleTable: Table;
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  #enabled = false;
  #revision = authRevision(1);

  constructor(tables: TableSource) {
    this.#auth = tables('auth');
    this.#userTable = tables('authUsers');
    this.#roleTable = tables('authRoles');
    this.#read();
  }

  get enabled(): boolean {
    return this.#enabled;
  }

  get revision(): AuthRevision {
    return this.#revision;
  }

  get bootstrapped(): boolean {
    return this.#auth.get(bootstrappedKey) !== undefined;
  }

  user(name: string): User | undefined {
    return this.#users.get(name);
  }

  role(name: string): Role | undefined {
    return this.#roles.get(name);
  }

  users(): readonly User[] {
    return [...this.#users.values()].sort((a, b) => compareUtf8(a.name, b.name));
  }

  /** The users who have a role, in no particular order. */
  holdersOf(role: string): readonly User[] {
    const holders: User[] = [];
    for (const user of this.#users.values()) if (user.roles.includes(role)) holders.push(user);
    return holders;
  }

  roles(): readonly Role[] {
    return [...this.#roles.values()].sort((a, b) => compareUtf8(a.name, b.name));
  }

  saveUser(user: User): void {
    this.#userTable.put(key(user.name), encodeUser(user));
    this.#users.set(user.name, user);
  }

  removeUser(name: string): void {
    this.#userTable.delete(key(name));
    this.#users.delete(name);
  }

  saveRole(role: Role): void {
    this.#roleTable.put(key(role.name), encodeRole(role));
    this.#roles.set(role.name, role);
    this.endDates.add(role.name);
  }

  removeRole(name: string): void {
    this.#roleTable.delete(key(name));
    this.#roles.delete(name);
    this.endDates.remove(name);
  }

  setEnabled(enabled: boolean): void {
    this.#auth.put(enabledKey, Buffer.of(enabled ? 1 : 0));
    this.#enabled = enabled;
  }

  raiseRevision(next = authRevision(this.#revision + 1)): void {
    this.#auth.put(revisionKey, encodeUint64(next));
    this.#revision = next;
  }

  markBootstrapped(): void {
    this.#auth.put(bootstrappedKey, Buffer.of(1));
  }

  reload(tables: TableSource): void {
    this.#auth = tables('auth');
    this.#userTable = tables('authUsers');
    this.#roleTable = tables('authRoles');
    this.#users.clear();
    this.#roles.clear();
    this.endDates.clear();
    this.#read();
  }

  #read(): void {
    for (const [, value] of this.#userTable.range()) remember(this.#users, decodeUser(value));
    for (const [, value] of this.#roleTable.range()) remember(this.#roles, decodeRole(value));
    for (const name of this.#roles.keys()) this.endDates.add(name);
    this.#enabled = this.#auth.get(enabledKey)?.[0] === 1;
    this.#revision = storedRevision(this.#auth.get(revisionKey));
  }
}

const remember = <T extends { readonly name: string }>(map: Map<string, T>, item: T): void => {
  map.set(item.name, item);
};

function storedRevision(bytes: Uint8Array | undefined): AuthRevision {
  if (bytes === undefined) return authRevision(1);
  assert.equal(bytes.length, 8, 'the auth revision is stored as 8 bytes');
  return authRevision(Number(Buffer.from(bytes).readBigUInt64BE()));
}

// Encodes users and roles as etcd's messages, so that snapshots can copy the rows.

export interface User {
  readonly name: string;
  /** A bcrypt hash; '' without a password. */
  readonly passwordHash: string;
  readonly noPassword: boolean;
  /** Sorted in byte order. */
  readonly roles: readonly string[];
}

export interface Role {
  readonly name: string;
  /** Sorted by key, in byte order; permissions for the same key in order of creation. */
  readonly permissions: readonly Permission[];
}

const textBytes = (text: string): Uint8Array => Buffer.from(text, 'utf8');
const bytesText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('utf8');

/** etcd sorts names by their UTF-8 bytes, which differs from JavaScript's string comparison. */
export const compareUtf8 = (a: string, b: string): number => Buffer.compare(textBytes(a), textBytes(b));

function encodeUser(user: User): Uint8Array {
  return authpb.User.encode({
    name: textBytes(user.name),
    password: textBytes(user.passwordHash),
    roles: [...user.roles],
    options: { noPassword: user.noPassword },
  }).finish();
}

function decodeUser(bytes: Uint8Array): User {
  const { name, password, roles, options } = authpb.User.decode(bytes);
  return {
    name: bytesText(name),
    passwordHash: bytesText(password),
    noPassword: options?.noPassword ?? false,
    roles,
  };
}

function encodeRole({ name, permissions }: Role): Uint8Array {
  return authpb.Role.encode({ name: textBytes(name), keyPermission: permissions.map(permissionMessage) }).finish();
}

/** Copies the bytes first, because the decoded keys are views into them, and the table may reuse its buffer. */
function decodeRole(bytes: Uint8Array): Role {
  const { name, keyPermission } = authpb.Role.decode(Uint8Array.from(bytes));
  return { name: bytesText(name), permissions: keyPermission.map(permissionOf) };
}
