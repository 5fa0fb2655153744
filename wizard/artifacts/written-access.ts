// The initial access as the members' files have it. A command for some users or roles changes only their entries.

import { join } from 'node:path';
import { changeTimeOf } from '#pki';
import { byName } from '../access/desired/facts.js';
import type { UsersAndRoles } from '../access/users-and-roles.js';
import { fromStoredPermission } from '../client/permissions.js';
import { kitFiles, memberFiles, memberFolder } from '../dir/layout.js';
import { readPassword } from '../dir/passwords.js';
import { rootUserAndRole } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import type { Workspace } from '../workspace.js';
import { type AccessArtifact, isOlder, readInitialAccess } from './kinds/access.js';

type Names = Pick<ReadonlySet<string>, 'has'>;

/** Replaces or deletes the changed entries in place, and appends new ones, as a command does in the plan. */
function mergeEntries<Entry extends { readonly name: string }>(
  written: readonly Entry[],
  wanted: readonly Entry[],
  changed: Names,
): readonly Entry[] {
  const replacements = byName(wanted.filter(({ name }) => changed.has(name)));
  const kept = written.filter(({ name }) => !changed.has(name) || replacements.has(name));
  return [...new Map([...byName(kept), ...replacements]).values()];
}

/**
 * Takes the changed users and roles from the artifact, and all others from its existing file.
 * @param newFiles - the paths that are written first. A password without a file is left out.
 * @returns undefined if the file is missing or damaged, which only an apply repairs
 */
export async function mergeInitialAccess(
  dir: string,
  artifact: AccessArtifact,
  changed: { readonly users: Names; readonly roles: Names },
  newFiles: Names = new Set(),
): Promise<AccessArtifact | undefined> {
  const written = await readInitialAccess(join(dir, artifact.path));
  if (written === undefined) return undefined;
  const roles = mergeEntries(written.roles, artifact.access.roles, changed.roles);
  const roleNames = new Set([rootUserAndRole, ...roles.map(({ name }) => name)]);
  const merged = mergeEntries(written.users, artifact.access.users, changed.users);
  const wanted = new Set(artifact.passwords.map(({ user }) => user));
  const withPassword = merged.filter(({ name, passwordHash }) =>
    changed.users.has(name) ? wanted.has(name) : passwordHash,
  );
  const writtenMs = await changeTimeOf(join(dir, artifact.path));
  const passwords = await mapConcurrent(withPassword, async ({ name: user, passwordHash }) => {
    const path = kitFiles(user).password;
    // Checked first, so that a command for one user opens no other user's password.
    const isHashed = passwordHash !== '' && (await isOlder(join(dir, path), writtenMs));
    return isHashed || newFiles.has(path) || (await readPassword(join(dir, path))) ? [{ user, path }] : [];
  });
  const users = merged.map((user) => ({
    ...user,
    roles: user.roles.filter((role) => roleNames.has(role)),
    passwordHash: '',
  }));
  return { ...artifact, access: { ...written, roles, users }, passwords: passwords.flat() };
}

const decodeKey = (key: string | { readonly base64: string }): Buffer =>
  typeof key === 'string' ? Buffer.from(key) : Buffer.from(key.base64, 'base64');

/** The roles in the first member's initial access. There are none with etcd, which has no such file. */
export async function readWrittenRoles({ plan, dir }: Workspace): Promise<UsersAndRoles['roles']> {
  const written = await readInitialAccess(join(dir, memberFolder(plan.members[0]?.name ?? ''), memberFiles.access));
  return new Map(
    written?.roles.map(({ name, permissions }) => [
      name,
      permissions.map(({ access, key, end }) =>
        fromStoredPermission({ access, key: decodeKey(key), ...(end !== undefined && { end: decodeKey(end) }) }),
      ),
    ]),
  );
}
