import { join } from 'node:path';
import { isMlDsa, privateMode } from '#pki';
import { type Kit, kitEnvironment, kitLoginLine, kitReadme, markdownCode } from '#templates';
import { readableExample } from '../access/example.ts';
import { kitFiles, kitFolder } from '../dir/layout.ts';
import { fromPlanPermission, toEffectivePermissions } from '../members/client/permissions.ts';
import { hasApplication } from '../plan/applications.ts';
import type { PlanPermission } from '../plan/permissions.ts';
import { clientUrl, type Plan, rolesOfUser, rootUserAndRole, type User } from '../plan/plan.ts';
import { userValidity } from '../plan/validity.ts';
import { applicationArtifacts, applicationReadme } from './application-kit.ts';
import { privateFolderMode } from './artifact.ts';
import type { Artifact } from './kinds.ts';
import { addRelocation } from './kit-relocation.ts';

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

function kitOf(plan: Plan, user: User, dir: string): Kit {
  const files = kitFiles(user.name);
  const permissions = rolesOfUser(plan, user).flatMap((role) => role.permissions);
  const isRoot = user.roles.includes(rootUserAndRole);
  const example = isRoot ? undefined : readableExample(toEffectivePermissions(permissions.map(fromPlanPermission)));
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
    ...(user.needsPassword ? { needsPassword: true } : {}),
    needsMlDsa: [plan.pki, ...plan.members, user].some(({ keyType }) => isMlDsa(keyType)),
    // Sorted, because the store and the plan list the same permissions in different orders.
    permissions: permissions.map(words).sort(),
    isRoot,
    ...(hasApplication(user) && { applicationText: applicationReadme(plan, user) }),
    ...(example === undefined ? {} : { example }),
  };
}

function certificateOf(plan: Plan, user: User): Artifact {
  const files = kitFiles(user.name);
  const common = {
    path: files.certificate,
    title: `certificate of ${user.name}`,
    request: { profile: 'client', commonName: user.name, names: [], ...userValidity(plan, user) },
  } as const;
  if (user.key === 'elsewhere') return { kind: 'certificate', csrPath: files.csr, ...common };
  return { kind: 'key-pair', keyPath: files.key, keyType: user.keyType ?? plan.pki.keyType, ...common };
}

/** The part of `kitArtifacts` that has the certificates. It saves rendering the README and the settings for etcdctl. */
export const kitCredentials = (plan: Plan, user: User): Artifact[] => [
  certificateOf(plan, user),
  ...(hasApplication(user) ? applicationArtifacts(plan, user) : []),
];

const readmeOf = (kit: Kit): Artifact => ({
  kind: 'file',
  path: kitFiles(kit.user).readme,
  mode: privateMode,
  title: `README for ${kit.user}`,
  content: kitReadme(kit),
});

export const kitReadmeArtifact = (plan: Plan, user: User, dir: string): Artifact => readmeOf(kitOf(plan, user, dir));

/** @param dir - absolute */
export function kitArtifacts(plan: Plan, user: User, dir: string): Artifact[] {
  const files = kitFiles(user.name);
  const kit = kitOf(plan, user, dir);
  return [
    { kind: 'folder', path: kitFolder(user.name), mode: privateFolderMode },
    ...(user.password ? [{ kind: 'password', path: files.password, user: user.name } as const] : []),
    { kind: 'trust', path: files.ca },
    ...kitCredentials(plan, user),
    {
      kind: 'file',
      path: files.environment,
      mode: privateMode,
      title: `etcdctl settings of ${user.name}`,
      content:
        addRelocation(kitEnvironment(kit), user.name) + (kit.needsPassword ? `${kitLoginLine(user.name)}\n` : ''),
    },
    readmeOf(kit),
  ];
}
