// The files that a command for some users or roles writes. All others may have edits that await a review.

import { join } from 'node:path';
import { certificatesOf, dayMs, maxLeafDays, pathExists, readCertificate } from '#pki';
import { byName } from '../access/desired/facts.js';
import { readKnownChains } from '../dir/authority-history.js';
import { kitFiles, kitsFolder, memberFiles, memberFolder } from '../dir/layout.js';
import { kitUsersOf, type Plan, type Role, type User, usersOf } from '../plan/plan.js';
import { isLongLived } from '../plan/validity.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { readWrittenMember } from '../runtime/written.js';
import { mapConcurrent } from '../util/concurrent.js';
import { desiredArtifacts } from './desired.js';
import type { Artifact } from './kinds.js';
import { kitArtifacts, kitReadmeArtifact } from './kit.js';
import { portalArtifacts } from './portal.js';
import { mergeInitialAccess } from './written-access.js';

/** Entries of `access` by name. Undefined deletes one. */
export interface AccessEntries {
  readonly users: ReadonlyMap<string, User | undefined>;
  readonly roles: ReadonlyMap<string, Role | undefined>;
}

export interface FileScope {
  /** Whose kits are created or completed. No other user gets a certificate or a password. */
  readonly users: readonly string[];
  /** What the files say about the affected users and roles. By default, the plan's entries for `users`. */
  readonly access?: AccessEntries;
  /** Also creates or updates the portal. */
  readonly portal?: boolean;
  /** Issues no certificate, so that nothing else in the plan can stop a revocation. */
  readonly endsAccess?: boolean;
}

function entriesOf(plan: Plan, scope: FileScope): AccessEntries {
  if (scope.access !== undefined) return scope.access;
  const users = usersOf(plan).filter(({ name }) => scope.users.includes(name));
  const roles = plan.access.roles.filter(({ name }) => users.some((user) => user.roles.includes(name)));
  return { users: byName(users), roles: byName(roles) };
}

/** The plan with only the scope's users and roles, so that no edit of the others can reach a file or the store. */
export function planInScope(plan: Plan, scope: FileScope): Plan {
  const { users, roles } = entriesOf(plan, scope);
  const access = {
    users: [...users.values()].filter((user) => user !== undefined),
    roles: [...roles.values()].filter((role) => role !== undefined),
  };
  return { ...plan, access };
}

/**
 * Whether a certificate lasts as long as it can, which shows that `longLived` has been applied.
 * @param path - relative to DIR
 * @returns undefined if it can't be read
 */
export async function isLongLivedFile(dir: string, path: string): Promise<boolean | undefined> {
  const found = await readCertificate(join(dir, path)).catch(() => undefined);
  if (found === undefined) return undefined;
  const authorities = (await readKnownChains(dir)).flatMap(certificatesOf);
  const hasFullLifetime = +found.notAfter - +found.notBefore > (maxLeafDays - 1) * dayMs;
  return hasFullLifetime || authorities.some(({ notAfter }) => +notAfter === +found.notAfter);
}

/** Unlike other validity periods, a pending `pki.longLived` would replace existing certificates. */
async function withAppliedValidity(plan: Plan, dir: string): Promise<Plan> {
  const ofMember = join(memberFolder(plan.members[0]?.name ?? ''), memberFiles.peerCertificate);
  const isPending = isLongLived(plan) && (await isLongLivedFile(dir, ofMember)) === false;
  return isPending ? { ...plan, pki: { ...plan.pki, longLived: false } } : plan;
}

/** Whether the members have got their files. Until then, there is nothing that an edit could disturb. */
export async function hasMemberFiles(plan: Plan, dir: string): Promise<boolean> {
  const { layout } = runtimeFor(plan);
  // These are written last.
  const crls = await mapConcurrent(plan.members, ({ name }) => pathExists(join(dir, layout.crlPath(name))));
  return crls.includes(true) || (await readWrittenMember(dir, plan.members[0]?.name ?? '')) !== undefined;
}

/** After an adoption without the CA key, root's folder may have only a password. */
async function missingRootKit(plan: Plan, dir: string, { users, endsAccess }: FileScope): Promise<readonly Artifact[]> {
  const [root] = kitUsersOf(plan);
  if (root === undefined || endsAccess || users.includes(root.name)) return [];
  return (await pathExists(join(dir, kitFiles(root.name).certificate))) ? [] : kitArtifacts(plan, root, dir);
}

/** A README lists the user's permissions. It is the only file of a kit that changes with them. */
async function existingReadmes(plan: Plan, dir: string, users: readonly User[]): Promise<readonly Artifact[]> {
  const readmes = await mapConcurrent(users, async (user) =>
    (await pathExists(join(dir, kitFiles(user.name).readme))) ? [kitReadmeArtifact(plan, user, dir)] : [],
  );
  return readmes.flat();
}

/** Undefined if the plan has never been applied. */
export async function artifactsInScope(
  whole: Plan,
  dir: string,
  scope: FileScope,
): Promise<readonly Artifact[] | undefined> {
  if (!(await hasMemberFiles(whole, dir))) return undefined;
  const plan = planInScope(await withAppliedValidity(whole, dir), scope);
  const named = new Set(scope.users);
  const ofPortal = scope.portal ? portalArtifacts(plan).map(({ path }) => path) : [];
  const isInScope = ({ kind, path }: Artifact): boolean =>
    ['authority', 'crl', 'access'].includes(kind) || path.startsWith(kitsFolder) || ofPortal.includes(path);
  const needsCa = ({ kind }: Artifact): boolean => ['authority', 'key-pair', 'certificate', 'copy'].includes(kind);
  const selected = desiredArtifacts(plan, dir, named).filter(
    (each) => isInScope(each) && !(scope.endsAccess && needsCa(each)),
  );
  const entries = entriesOf(whole, scope);
  const newFiles = new Set(selected.map(({ path }) => path));
  const merged = await mapConcurrent(selected, async (each) =>
    each.kind === 'access' ? mergeInitialAccess(dir, each, entries, newFiles) : each,
  );
  const others = plan.access.users.filter(({ name }) => !named.has(name));
  return [
    ...merged.filter((each) => each !== undefined),
    ...(await missingRootKit(whole, dir, scope)),
    ...(await existingReadmes(plan, dir, others)),
  ];
}
