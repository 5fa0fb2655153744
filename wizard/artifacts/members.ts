import { dirname, join } from 'node:path';
import { peerName, privateMode, publicMode } from '#pki';
import { certificateUnits, environmentFile, memberUnit, staticPod } from '#templates';
import { exitCodes } from '../errors.js';
import { type Member, metricsPort, type Plan, usersOf } from '../plan/plan.js';
import { hostDataFolder, memberSettings, unitName } from '../runtime/member-settings.js';
import { imageName, version } from '../version.js';
import {
  hostCertificateFolder,
  kitFiles,
  memberCopies,
  memberData,
  memberFiles,
  memberFolder,
  memberRevocations,
  memberTree,
} from '../workspace/layout.js';
import { privateFolder, publicFolder } from './artifact.js';
import { initialAccess } from './kinds/access.js';
import type { KeyPairArtifact } from './kinds/certificate.js';
import type { FileArtifact } from './kinds/files.js';
import type { Artifact } from './kinds.js';

// A member's tree: the files to copy to its host.

/** Ports below need a capability: ip(7), ip_unprivileged_port_start. */
export const unprivilegedPortMin = 1024;

const alwaysCarried: readonly string[] = ['localhost', '127.0.0.1', '::1'];

/** The subject alternative names of a member's certificates. */
export function memberNames({ cluster }: Plan, member: Member, profile: 'server' | 'peer'): readonly string[] {
  const mark = profile === 'peer' && cluster.engine === 'etcd' ? [peerName] : [];
  return [...alwaysCarried, member.name, member.host, ...member.addresses, ...mark];
}

function keyPair(plan: Plan, member: Member, profile: 'server' | 'peer'): KeyPairArtifact {
  const at = (name: string): string => join(memberFolder(member.name), name);
  const server = profile === 'server';
  return {
    kind: 'key-pair',
    path: at(server ? memberFiles.serverCertificate : memberFiles.peerCertificate),
    keyPath: at(server ? memberFiles.serverKey : memberFiles.peerKey),
    title: `${profile} certificate of ${member.name}`,
    keyType: member.keyType ?? plan.pki.keyType,
    request: {
      profile,
      commonName: member.name,
      names: memberNames(plan, member, profile),
      days: plan.pki.certDays,
    },
  };
}

const command = ({ cluster }: Plan): readonly [string, ...string[]] =>
  cluster.engine === 'etcd' ? ['etcd'] : ['quorate', 'serve'];

/** The systemd units, which are the same on every host of the cluster. */
function unitFiles(plan: Plan, member: Member): FileArtifact[] {
  const { engine, name } = plan.cluster;
  const { environment, access, ...certificates } = memberFiles;
  const user = unitName(engine);
  const units = {
    [`${user}.service`]: memberUnit({
      description: `${engine === 'etcd' ? 'etcd' : 'Quorate'} member of the cluster ${name}`,
      documentation: engine === 'etcd' ? 'https://etcd.io/docs/' : 'https://www.npmjs.com/package/quorate',
      command: command(plan),
      ...(engine === 'included' && { finalExitCode: exitCodes.removed }),
      lowPort: plan.members.some(({ clientPort, peerPort }) => Math.min(clientPort, peerPort) < unprivilegedPortMin),
      environmentFile: join(hostCertificateFolder, environment),
      user,
    }),
    ...certificateUnits({
      user,
      from: hostCertificateFolder,
      to: memberCopies,
      files: [...Object.values(certificates), ...(engine === 'included' ? [access] : [])],
    }),
  };
  return Object.entries(units).map(([file, content]) => ({
    kind: 'file',
    path: join(memberTree(member.name), 'etc/systemd/system', file),
    mode: publicMode,
    title: `systemd unit of ${member.name}`,
    content,
  }));
}

const defaultImage = ({ cluster }: Plan): string =>
  cluster.engine === 'etcd' ? 'registry.k8s.io/etcd:3.5.32-0' : imageName(version());

function podFile(plan: Plan, member: Member, dir: string): FileArtifact {
  const component = unitName(plan.cluster.engine);
  return {
    kind: 'file',
    path: join(memberTree(member.name), 'etc/kubernetes/manifests', `${member.name}.yaml`),
    mode: privateMode,
    title: `static pod manifest of ${member.name}`,
    content: staticPod({
      name: `${component}-${member.name.toLowerCase()}`,
      component,
      image: plan.cluster.image ?? defaultImage(plan),
      command: command(plan),
      variables: memberSettings(plan, member, dir),
      certificateFolder: hostCertificateFolder,
      dataFolder: hostDataFolder(plan.cluster.engine),
      metricsPort: metricsPort(member),
    }),
  };
}

function settingsFile(plan: Plan, member: Member, dir: string): FileArtifact {
  return {
    kind: 'file',
    path: join(memberFolder(member.name), memberFiles.environment),
    mode: publicMode,
    title: `settings of ${member.name}`,
    content: environmentFile(
      [`member ${member.name} of the cluster ${plan.cluster.name}`],
      memberSettings(plan, member, dir),
    ),
  };
}

function runFiles(plan: Plan, member: Member, dir: string): FileArtifact[] {
  switch (plan.cluster.run) {
    case 'local':
      return [settingsFile(plan, member, dir)];
    case 'systemd':
      return [settingsFile(plan, member, dir), ...unitFiles(plan, member)];
    case 'static-pod':
      return [podFile(plan, member, dir)];
  }
}

/** All parent folders of a path up to the tree, from the top. */
function foldersOf(tree: string, path: string): string[] {
  const above = dirname(path);
  return above === tree ? [tree] : [...foldersOf(tree, above), above];
}

/**
 * Creates the folders with the usual modes of system folders, because tar and rsync copy these modes to the host. Only the folder
 * with the keys is private.
 */
function folders({ cluster }: Plan, member: Member, files: readonly FileArtifact[]): Artifact[] {
  const keys = memberFolder(member.name);
  const revocations = memberRevocations(cluster.run, member.name);
  const paths = new Set([
    ...[join(keys, memberFiles.ca), revocations, ...files.map(({ path }) => path)].flatMap((path) =>
      foldersOf(memberTree(member.name), path),
    ),
  ]);
  return [...paths].map((path) => ({ kind: 'folder', path, mode: path === keys ? privateFolder : publicFolder }));
}

function accessFiles(plan: Plan, member: Member): Artifact[] {
  if (plan.cluster.engine !== 'included') return [];
  return [
    {
      kind: 'access',
      path: join(memberFolder(member.name), memberFiles.access),
      access: initialAccess(plan),
      passwords: usersOf(plan)
        .filter(({ password }) => password)
        .map(({ name }) => ({ user: name, path: kitFiles(name).password })),
    },
  ];
}

/** @param dir absolute */
export function memberArtifacts(plan: Plan, member: Member, dir: string): Artifact[] {
  const files = runFiles(plan, member, dir);
  const { engine, run } = plan.cluster;
  const local = run === 'local';
  return [
    ...folders(plan, member, files),
    ...(local ? [{ kind: 'folder', path: memberData(member.name), mode: privateFolder } as const] : []),
    { kind: 'trust', path: join(memberFolder(member.name), memberFiles.ca), withListSigners: engine === 'included' },
    { kind: 'crl', path: memberRevocations(run, member.name), engine },
    keyPair(plan, member, 'server'),
    keyPair(plan, member, 'peer'),
    ...accessFiles(plan, member),
    ...files,
  ];
}
