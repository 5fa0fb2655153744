import assert from 'node:assert';
import { isUtf8 } from 'node:buffer';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Permission as StoredPermission } from '#cluster';
import { changeTimeOf, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { hashPassword, passwordMatches, readPassword } from '../../dir/passwords.ts';
import { declareAccess } from '../../members/client/declared-access.ts';
import type { Plan } from '../../plan/plan.ts';
import type { DeepReadonly } from '../../plan/schema.ts';
import { accessTypes } from '../../plan/values.ts';
import { memoizeRecent } from '../../util/cached.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { parseJson } from '../../util/input.ts';
import { type ArtifactKind, artifactPhases } from '../artifact.ts';
import type { ArtifactRunContext } from '../run-context.ts';
import { textDiff } from '../text-diff.ts';

/** The initial users and roles of a new cluster of the included store. */
export interface AccessArtifact {
  readonly kind: 'access';
  readonly path: string;
  readonly access: InitialAccess;
  /** The password files of users who have one. */
  readonly passwords: readonly PasswordFile[];
}

interface PasswordFile {
  readonly user: string;
  readonly path: string;
}

/** The comparable part of the file: hashes of the same password differ. */
export interface Seen {
  /** Without the hashes; undefined if the file is invalid. */
  readonly access: InitialAccess | undefined;
  /** Users whose hash does not match the password in their client kit. */
  readonly staleUsers: readonly string[];
}

export const accessKind: ArtifactKind<AccessArtifact, Seen> = {
  phase: artifactPhases.files,
  called: 'file',
  title: () => 'initial users and roles',
  modes: ({ path }) => [{ path, mode: privateMode }],
  observe: async (dir, { path, passwords }) => {
    const text = await readTextIfPresent(join(dir, path));
    if (text === undefined) return undefined;
    const found = parse(text);
    if (found === undefined) return { access: undefined, staleUsers: [] };
    const writtenMs = await changeTimeOf(join(dir, path));
    return { access: withHashes(found, new Map()), staleUsers: await staleUsers(dir, { found, writtenMs }, passwords) };
  },
  compare: (artifact, seen) => {
    if (!isDeepStrictEqual(seen.access, artifact.access)) {
      const diff = seen.access === undefined ? [] : textDiff(print(seen.access), print(artifact.access));
      return { action: 'replace', because: 'users, roles or permissions differ from the plan', diff };
    }
    if (seen.staleUsers.length === 0) return undefined;
    return { action: 'replace', because: `the password of ${seen.staleUsers.join(', ')} has changed` };
  },
  make: async (run, artifact) => {
    const path = join(run.dir, artifact.path);
    const known = hashesIn(await readInitialAccess(path));
    const writtenMs = await changeTimeOf(path);
    const hashes = new Map<string, string>();
    for (const file of artifact.passwords) {
      const kept = (await isOlder(join(run.dir, file.path), writtenMs)) ? known.get(file.user) : undefined;
      hashes.set(file.user, kept || (await hashOf(run, file)));
    }
    await replaceFile(join(run.dir, artifact.path), print(withHashes(artifact.access, hashes)), privateMode);
  },
};

const keySchema = z.union([z.string(), z.strictObject({ base64: z.string() })]);

const shape = z.strictObject({
  roles: z.array(
    z.strictObject({
      name: z.string(),
      /** Without `end` for one key; with "\0" for all keys from `key` on. */
      permissions: z.array(
        z.strictObject({ access: z.enum(accessTypes), key: keySchema, end: keySchema.exactOptional() }),
      ),
    }),
  ),
  /** The bcrypt hash is empty for users without a password. */
  users: z.array(z.strictObject({ name: z.string(), roles: z.array(z.string()), passwordHash: z.string() })),
  enable: z.boolean(),
});

/** Returns undefined if the text is not an initial-access file. */
const parse = memoizeRecent((text: string): InitialAccess | undefined => parseJson(shape, text));

/** Undefined if the file is missing or damaged. */
export const readInitialAccess = async (path: string): Promise<InitialAccess | undefined> =>
  parse((await readTextIfPresent(path)) ?? '');

const print = (value: InitialAccess): string => `${JSON.stringify(value, undefined, 2)}\n`;

const withHashes = (value: InitialAccess, hashes: ReadonlyMap<string, string>): InitialAccess => ({
  ...value,
  users: value.users.map((user) => ({ ...user, passwordHash: hashes.get(user.name) ?? '' })),
});

const hashesIn = (found: InitialAccess | undefined): ReadonlyMap<string, string> =>
  new Map(found?.users.map(({ name, passwordHash }) => [name, passwordHash]));

/**
 * Whether a password file is older than its stored hash, which saves a bcrypt comparison of 50 ms. If a clock change
 * hides a new password, `up` and `apply` still detect it when they authenticate.
 */
export async function isOlder(passwordPath: string, writtenMs = 0): Promise<boolean> {
  const changedMs = await changeTimeOf(passwordPath);
  return changedMs !== undefined && changedMs < writtenMs;
}

interface Written {
  readonly found: InitialAccess;
  readonly writtenMs: number | undefined;
}

/**
 * The users whose password hash does not match the password in their client kit. Those without a password must not have
 * a hash.
 */
async function staleUsers(
  dir: string,
  { found, writtenMs }: Written,
  files: readonly PasswordFile[],
): Promise<readonly string[]> {
  const hashes = hashesIn(found);
  const stale = await mapConcurrent(files, async ({ user, path }) => {
    const hash = hashes.get(user) ?? '';
    if (hash !== '' && (await isOlder(join(dir, path), writtenMs))) return [];
    const password = await readPassword(join(dir, path));
    return password !== undefined && (await passwordMatches(password, hash)) ? [] : [user];
  });
  const expected = new Set(files.map(({ user }) => user));
  const surplus = [...hashes].filter(([user, hash]) => hash !== '' && !expected.has(user)).map(([user]) => user);
  return [...stale.flat(), ...surplus];
}

function hashOf({ dir, hashes }: ArtifactRunContext, { user, path }: PasswordFile): Promise<string> {
  const hash = hashes.get(user) ?? hashFile(join(dir, path));
  hashes.set(user, hash);
  return hash;
}

async function hashFile(path: string): Promise<string> {
  const password = await readPassword(path);
  assert(password, 'passwords are created before their hashes');
  return hashPassword(password);
}

// The file for --initial-access-file: users, roles and permissions in JSON. Keys that are not valid UTF-8, such as the
// end of some prefixes, are in base64.

export type InitialAccess = DeepReadonly<z.output<typeof shape>>;
type KeyText = z.output<typeof keySchema>;

export const encodeKeyForJson = (key: Uint8Array): KeyText =>
  isUtf8(key) ? Buffer.from(key).toString() : { base64: Buffer.from(key).toString('base64') };

const initialPermission = ({ access, key, end }: StoredPermission) => ({
  access,
  key: encodeKeyForJson(key),
  ...(end === undefined ? {} : { end: encodeKeyForJson(end) }),
});

/** The plan's users and roles for the first start of the included store, without password hashes. */
export function initialAccess(plan: Plan): InitialAccess {
  const { roles, users, enable } = declareAccess(plan);
  return {
    roles: roles.map((role) => ({ ...role, permissions: role.permissions.map(initialPermission) })),
    users,
    enable,
  };
}
