import { join } from 'node:path';
import { parseSubtree, privateMode, type Subtree } from '#pki';
import { type Kit, kitEnvironment, kitReadme, markdownCode } from '#templates';
import { dataFolder, kitFiles, kitFolder, kitsFolder, membersFolder, pkiFolder, runFolder } from '../dir/layout.js';
import type { PlanPermission } from '../plan/permissions.js';
import { defaultIntermediateDays, kitUsersOf, type Plan, root, type User } from '../plan/plan.js';
import { privateFolder, publicFolder } from './artifact.js';
import type { AuthorityArtifact } from './kinds/authority.js';
import { type Artifact, handlerOf } from './kinds.js';
import { clientUrl } from './member-settings.js';
import { memberArtifacts, memberNames } from './members.js';
import { portalArtifacts } from './portal.js';

/** The name constraints of the CA: members' names and addresses, and those that the plan adds. */
function permittedOf(plan: Plan): readonly Subtree[] | undefined {
  const { nameConstraints = false } = plan.pki;
  if (nameConstraints === false) return undefined;
  const names = plan.members.flatMap((member) => [
    ...memberNames(plan, member, 'server'),
    ...memberNames(plan, member, 'peer'),
  ]);
  const added = nameConstraints === true ? [] : nameConstraints;
  const subtrees = ['127.0.0.0/8', ...names, ...added].flatMap((text) => parseSubtree(text) ?? []);
  return [...new Map(subtrees.map((subtree) => [subtree.value, subtree])).values()];
}

/** @param issues paths of the certificates that it issues */
export function authorityOf(plan: Plan, issues: readonly string[] = []): AuthorityArtifact {
  const { cluster, pki } = plan;
  const { keyType, caDays, authority } = pki;
  const permitted = permittedOf(plan);
  const common = {
    kind: 'authority',
    path: pkiFolder,
    commonName: `${cluster.name} CA`,
    keyType,
    issues,
    ...(permitted && { permitted }),
    ...(pki.key !== undefined && { key: pki.key }),
  } as const;
  if (authority === 'root') return { ...common, days: caDays };
  if (authority === 'offline-root') return { ...common, days: caDays, root: 'elsewhere' };
  const days = pki.intermediateDays ?? Math.min(caDays, defaultIntermediateDays);
  return { ...common, days, root: { commonName: `${cluster.name} root CA`, days: caDays } };
}

/**
 * All files and folders that a plan needs in DIR, in the order in which they can be created: the CA before its certificates, folders
 * before their files, passwords before their hashes. Pure.
 *
 * @param dir absolute, because client kits and local members refer to files in it
 * @param changed the users whose client kits are included; all if absent
 */
export function desiredArtifacts(plan: Plan, dir: string, changed?: ReadonlySet<string>): readonly Artifact[] {
  const { cluster } = plan;
  const folders: Artifact[] = [
    { kind: 'folder', path: runFolder, mode: privateFolder },
    ...(cluster.run === 'local' ? [{ kind: 'folder', path: dataFolder, mode: privateFolder } as const] : []),
    { kind: 'folder', path: kitsFolder, mode: privateFolder },
    { kind: 'folder', path: membersFolder, mode: publicFolder },
  ];
  const users = kitUsersOf(plan);
  const members = plan.members.flatMap((member) => memberArtifacts(plan, member, dir));
  const issues = [
    ...users.map(({ name }) => kitFiles(name).certificate),
    ...members.flatMap((artifact) => ('request' in artifact ? [artifact.path] : [])),
  ];
  const kits = users.filter(({ name }) => changed === undefined || changed.has(name));
  const all = [
    ...folders,
    ...kits.flatMap((user) => kitArtifacts(plan, user, dir)),
    ...members,
    ...portalArtifacts(plan),
  ];
  return [authorityOf(plan, issues), ...all].sort((a, b) => handlerOf(a).phase - handlerOf(b).phase);
}

// The client kit of a user: a folder with certificate, key, CA certificate, settings and README.

const verbs = { read: 'read', write: 'write', readwrite: 'read and write' } as const;

function words(permission: PlanPermission): string {
  const verb = verbs[permission.access];
  if ('prefix' in permission) {
    return permission.prefix === ''
      ? `${verb} all keys`
      : `${verb} all keys with the prefix ${markdownCode(permission.prefix)}`;
  }
  const from = markdownCode(permission.key);
  if (permission.end === undefined) return `${verb} the key ${from}`;
  if (permission.end === '\0') return `${verb} all keys from ${from} on`;
  return `${verb} the keys from ${from} up to, but not including, ${markdownCode(permission.end)}`;
}

/** A key for the example commands, without invisible characters. */
function exampleOf(permissions: readonly PlanPermission[]): Kit['example'] {
  const keyOf = (permission: PlanPermission): string =>
    'prefix' in permission ? `${permission.prefix}hello` : permission.key;
  const typable = permissions.filter((permission) => !/\p{C}/u.test(keyOf(permission)));
  const permission = typable.find(({ access }) => access === 'readwrite') ?? typable[0];
  if (permission === undefined) return undefined;
  return { key: keyOf(permission), readable: permission.access !== 'write', writable: permission.access !== 'read' };
}

function kitOf(plan: Plan, user: User, dir: string): Kit {
  const files = kitFiles(user.name);
  const permissions = plan.access.roles
    .filter(({ name }) => user.roles.includes(name))
    .flatMap((role) => role.permissions);
  const isRoot = user.roles.includes(root);
  const example = isRoot ? undefined : exampleOf(permissions);
  return {
    user: user.name,
    cluster: plan.cluster.name,
    endpoints: plan.members.map(clientUrl),
    caFile: join(dir, files.ca),
    certificateFile: join(dir, files.certificate),
    keyFile: join(dir, files.key),
    environmentFile: join(dir, files.environment),
    keyIsElsewhere: user.key === 'elsewhere',
    ...(user.password ? { passwordFile: join(dir, files.password) } : {}),
    permissions: permissions.map(words),
    isRoot,
    ...(example === undefined ? {} : { example }),
  };
}

function certificateOf(plan: Plan, user: User): Artifact {
  const files = kitFiles(user.name);
  const common = {
    path: files.certificate,
    title: `certificate of ${user.name}`,
    request: { profile: 'client', commonName: user.name, names: [], days: plan.pki.certDays },
  } as const;
  if (user.key === 'elsewhere') return { kind: 'certificate', csrPath: files.csr, ...common };
  return { kind: 'key-pair', keyPath: files.key, keyType: user.keyType ?? plan.pki.keyType, ...common };
}

/** @param dir absolute */
export function kitArtifacts(plan: Plan, user: User, dir: string): Artifact[] {
  const files = kitFiles(user.name);
  const kit = kitOf(plan, user, dir);
  return [
    { kind: 'folder', path: kitFolder(user.name), mode: privateFolder },
    ...(user.password ? [{ kind: 'password', path: files.password, user: user.name } as const] : []),
    { kind: 'trust', path: files.ca },
    certificateOf(plan, user),
    {
      kind: 'file',
      path: files.environment,
      mode: privateMode,
      title: `etcdctl settings of ${user.name}`,
      content: kitEnvironment(kit),
    },
    {
      kind: 'file',
      path: files.readme,
      mode: privateMode,
      title: `README for ${user.name}`,
      content: kitReadme(kit),
    },
  ];
}
