// The files that a command for some users or roles writes. All others may have edits that await a review.

import { join } from 'node:path';
import { listFolder, pathExists } from '#pki';
import { findExistingPortalFolder } from '../access/records/existing-portal.js';
import { kitFiles, kitFolder, kitsFolder } from '../dir/layout.js';
import { kitUsersOf, type Plan, rootUserAndRole, type User } from '../plan/plan.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { readWrittenMember } from '../runtime/written.js';
import { mapConcurrent } from '../util/concurrent.js';
import { desiredArtifacts } from './desired.js';
import type { Artifact } from './kinds.js';
import { portalArtifacts } from './portal.js';

export interface FileScope {
  /** Whose kits are created or updated. The kits of other users are not read. */
  readonly users: readonly string[];
  /** Also updates an existing portal. */
  readonly portal?: boolean;
  /** Issues no certificate, so that nothing else in the plan can stop a revocation. */
  readonly endsAccess?: boolean;
}

async function listUsersWithoutKit(plan: Plan, dir: string): Promise<readonly User[]> {
  const present = new Set(await listFolder(join(dir, kitsFolder)));
  // After an adoption without the CA key, root's folder may have only a password.
  if (!(await pathExists(join(dir, kitFiles(rootUserAndRole).certificate)))) present.delete(rootUserAndRole);
  return kitUsersOf(plan).filter(({ name }) => !present.has(name));
}

export const writesPortal = async (plan: Plan, dir: string, scope: FileScope | undefined): Promise<boolean> =>
  scope === undefined ||
  scope.portal === true ||
  (scope.endsAccess !== true && (await findExistingPortalFolder(plan, dir)) === undefined);

/** Whether the members have got their files. Until then, there is nothing that an edit could disturb. */
async function hasMemberFiles(plan: Plan, dir: string): Promise<boolean> {
  const { layout } = runtimeFor(plan);
  // These are written last.
  const crls = await mapConcurrent(plan.members, ({ name }) => pathExists(join(dir, layout.crlPath(name))));
  return crls.includes(true) || (await readWrittenMember(dir, plan.members[0]?.name ?? '')) !== undefined;
}

/** The initial access has the hashes of all planned passwords, so these can't wait for the rest of their kits. */
function passwordArtifacts(plan: Plan, dir: string, users: readonly User[]): readonly Artifact[] {
  const names = users.filter(({ password }) => password).map(({ name }) => name);
  if (names.length === 0) return [];
  const paths = new Set(names.flatMap((name) => [kitFolder(name), kitFiles(name).password]));
  return desiredArtifacts(plan, dir, new Set(names)).filter(({ path }) => paths.has(path));
}

/** Undefined if the plan has never been applied. */
export async function artifactsInScope(
  plan: Plan,
  dir: string,
  scope: FileScope,
): Promise<readonly Artifact[] | undefined> {
  if (!(await hasMemberFiles(plan, dir))) return undefined;
  const missing = await listUsersWithoutKit(plan, dir);
  const users = new Set(scope.users);
  if (missing.some(({ name }) => name === rootUserAndRole)) users.add(rootUserAndRole);
  if (scope.endsAccess) for (const { name } of missing) users.delete(name);
  const pending = missing.filter(({ name }) => !users.has(name));
  const ofPortal = (await writesPortal(plan, dir, scope)) ? portalArtifacts(plan).map(({ path }) => path) : [];
  const isInScope = ({ kind, path }: Artifact): boolean =>
    ['authority', 'crl', 'access'].includes(kind) || path.startsWith(kitsFolder) || ofPortal.includes(path);
  const needsCa = ({ kind }: Artifact): boolean => ['authority', 'key-pair', 'certificate', 'copy'].includes(kind);
  const selected = desiredArtifacts(plan, dir, users).filter(
    (each) => isInScope(each) && !(scope.endsAccess && needsCa(each)),
  );
  return [...selected, ...passwordArtifacts(plan, dir, pending)];
}
