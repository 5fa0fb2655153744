import { dirname } from 'node:path';
import { parseSubtree, type Subtree } from '#pki';
import { kitFiles, kitsFolder, membersFolder, pkiFolder, runFolder } from '../dir/layout.ts';
import { runtimeFor } from '../members/runtime/runtimes.ts';
import { defaultIntermediateDays, kitUsersOf, type Plan } from '../plan/plan.ts';
import { privateFolderMode, publicFolderMode } from './artifact.ts';
import type { AuthorityArtifact } from './kinds/authority.ts';
import { type Artifact, phaseOf } from './kinds.ts';
import { kitArtifacts } from './kit.ts';
import { memberAltNames, memberArtifacts } from './members.ts';
import { portalArtifacts } from './portal.ts';

/** The name constraints of the CA: members' names and addresses, and those that the plan adds. */
function permittedOf(plan: Plan): readonly Subtree[] | undefined {
  const { nameConstraints = false } = plan.pki;
  if (nameConstraints === false) return undefined;
  const names = plan.members.flatMap((member) => [
    ...memberAltNames(plan, member, 'server'),
    ...memberAltNames(plan, member, 'peer'),
  ]);
  const added = nameConstraints === true ? [] : nameConstraints;
  const domains = names.map((name) => name.replace(/^\*\./, ''));
  const subtrees = ['127.0.0.0/8', ...domains, ...added].flatMap((text) => parseSubtree(text) ?? []);
  return [...new Map(subtrees.map((subtree) => [subtree.value, subtree])).values()];
}

/** @param issues - paths of the certificates that it issues */
export function authorityArtifact(plan: Plan, issues: readonly string[] = []): AuthorityArtifact {
  const { cluster, pki } = plan;
  const { keyType, caDays, authority } = pki;
  const permitted = permittedOf(plan);
  const common = {
    kind: 'authority',
    path: pkiFolder,
    commonName: `${cluster.name} CA`,
    keyType,
    issues,
    ...(pki.organization !== undefined && { organization: pki.organization }),
    ...(permitted && { permitted }),
    ...(pki.key !== undefined && { key: pki.key }),
  } as const;
  if (authority === 'root') return { ...common, days: caDays };
  if (authority === 'offline-root') return { ...common, days: caDays, root: 'elsewhere' };
  const days = pki.intermediateDays ?? Math.min(caDays, defaultIntermediateDays);
  return { ...common, days, root: { commonName: `${cluster.name} root CA`, days: caDays } };
}

/**
 * All files and folders that a plan needs in DIR, in the order in which they can be created: the CA before its
 * certificates, folders before their files, passwords before their hashes. Pure.
 *
 * @param dir - absolute, because client kits and local members refer to files in it
 * @param changed - the users whose client kits are included; all if absent
 */
export function desiredArtifacts(plan: Plan, dir: string, changed?: ReadonlySet<string>): readonly Artifact[] {
  const runtime = runtimeFor(plan);
  const folders: Artifact[] = [
    { kind: 'folder', path: runFolder, mode: privateFolderMode },
    ...runtime.layout.dataFolders().map((path) => ({ kind: 'folder', path, mode: privateFolderMode }) as const),
    { kind: 'folder', path: kitsFolder, mode: privateFolderMode },
    ...(runtime.layout.hasMemberFiles
      ? [{ kind: 'folder', path: membersFolder, mode: publicFolderMode } as const]
      : []),
  ];
  const clusterFiles = runtime.layout
    .clusterFiles()
    .flatMap((file): Artifact[] => [
      ...(folders.some(({ path }) => path === dirname(file.path))
        ? []
        : [{ kind: 'folder', path: dirname(file.path), mode: privateFolderMode } as const]),
      { kind: 'file', ...file },
    ]);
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
    ...clusterFiles,
    ...portalArtifacts(plan),
  ];
  return [authorityArtifact(plan, issues), ...all].sort((a, b) => phaseOf(a) - phaseOf(b));
}
