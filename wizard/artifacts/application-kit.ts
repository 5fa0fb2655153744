// What a kit has for an application: its settings, and every file that they name.

import { basename, join } from 'node:path';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import { applicationGuide } from '#templates';
import { controlPlaneFolder } from '../dir/control-plane.ts';
import { kitFiles, kitFolder } from '../dir/layout.ts';
import { type ApplicationUser, applications, applicationUsersOf, programName } from '../plan/applications.ts';
import { gatewayProfile } from '../plan/gateway-certificate.ts';
import { clientUrl, type Plan } from '../plan/plan.ts';
import { userValidity } from '../plan/validity.ts';
import { keyLayouts, permissionsOf, proposePrefix } from './application-prefix.ts';
import { prefixIn } from './application-settings.ts';
import { type SettingsArtifact, settingsText, withKitPassword } from './kinds/settings.ts';
import type { Artifact } from './kinds.ts';

type KitOwner = Pick<ApplicationUser, 'name' | 'application'>;

function keyPairName({ name, application }: KitOwner): string {
  // Renewals are uploaded to the control plane under this name.
  if (application === 'kubernetes') return 'apiserver-etcd-client';
  return applications[application].usesGateway ? `${name}-gateway` : name;
}

/** The files that the application uses, relative to DIR. */
export function applicationFiles(user: KitOwner): Readonly<Record<'settings' | 'ca' | 'certificate' | 'key', string>> {
  const folder = kitFolder(user.name);
  return {
    settings: join(folder, applications[user.application].file),
    ca: kitFiles(user.name).ca,
    certificate: join(folder, `${keyPairName(user)}.crt`),
    key: join(folder, `${keyPairName(user)}.key`),
  };
}

/** Where the kit's settings expect its files on the application's machines. */
export function installFolder(plan: Plan, { name, application }: KitOwner): string {
  if (application === 'kubernetes') return controlPlaneFolder(plan);
  return `/etc/${application === 'http' ? name : application}/etcd`;
}

const signsInWithPassword = ({ application, needsPassword }: ApplicationUser): boolean =>
  applications[application].usesGateway === true || needsPassword === true;

function settingsArtifact(plan: Plan, user: ApplicationUser, folder = installFolder(plan, user)): SettingsArtifact {
  const files = applicationFiles(user);
  const layout = keyLayouts[user.application];
  return {
    kind: 'settings',
    path: files.settings,
    title: `${applications[user.application].title} settings of ${user.name}`,
    user,
    connection: {
      endpoints: plan.members.map(clientUrl),
      ca: join(folder, basename(files.ca)),
      certificate: join(folder, basename(files.certificate)),
      key: join(folder, basename(files.key)),
      prefix: layout && proposePrefix(layout, permissionsOf(plan.access.roles, user)),
      username: signsInWithPassword(user) ? user.name : undefined,
    },
  };
}

const readKitSettings = (dir: string, user: KitOwner): Promise<string | undefined> =>
  readTextIfPresent(join(dir, applicationFiles(user).settings));

/** Undefined if the kit has no valid settings. */
export const readKitPrefix = async (dir: string, user: KitOwner): Promise<string | undefined> =>
  prefixIn(user.application, await readKitSettings(dir, user));

/** The kit's settings without the password, for certificates in `folder`. */
export const applicationSettings = async (
  plan: Plan,
  dir: string,
  user: ApplicationUser,
  folder: string,
): Promise<string> => settingsText(settingsArtifact(plan, user, folder), await readKitSettings(dir, user));

export function applicationReadme(plan: Plan, user: KitOwner): string {
  const { ca, certificate, key } = applicationFiles(user);
  const files = [ca, certificate, key].map((path) => basename(path));
  return applicationGuide({
    ...applications[user.application],
    title: programName(user.application),
    files,
    folder: installFolder(plan, user),
  });
}

function keyPairArtifacts(plan: Plan, user: ApplicationUser): readonly Artifact[] {
  const { name, application, keyType = plan.pki.keyType } = user;
  const { certificate, key } = applicationFiles(user);
  const kit = kitFiles(name);
  if (applications[application].usesGateway) {
    const request = { profile: gatewayProfile(name), commonName: '', names: [], ...userValidity(plan, user) };
    return [
      { kind: 'key-pair', path: certificate, keyPath: key, keyType, title: `gateway certificate of ${name}`, request },
    ];
  }
  if (certificate === kit.certificate) return [];
  return [
    { kind: 'copy', path: certificate, from: kit.certificate, title: `certificate of ${name}` },
    { kind: 'copy', path: key, from: kit.key, title: `key of ${name}` },
  ];
}

export const applicationArtifacts = (plan: Plan, user: ApplicationUser): readonly Artifact[] => [
  ...keyPairArtifacts(plan, user),
  settingsArtifact(plan, user),
];

/** Updates the copies of a replaced password, certificate or key. Edits of the plan stay pending. */
export async function updateApplicationKits(plan: Plan, dir: string): Promise<void> {
  for (const artifact of applicationUsersOf(plan).flatMap((user) => applicationArtifacts(plan, user))) {
    if (artifact.kind !== 'copy' && artifact.kind !== 'settings') continue;
    const path = join(dir, artifact.path);
    const present = await readTextIfPresent(path);
    if (present === undefined) continue;
    const wanted = await (artifact.kind === 'copy'
      ? readTextIfPresent(join(dir, artifact.from))
      : withKitPassword(dir, artifact, present));
    if (wanted !== undefined && wanted !== present) await replaceFile(path, wanted, privateMode);
  }
}
