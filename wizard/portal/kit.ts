import {
  etcdctlSources,
  type Kit,
  kitEnvironment,
  kitLoader,
  kitLoaderFile,
  kitPowerShell,
  kitReadme,
  kitTestCommand,
  quotePowerShell,
  templateFile,
} from '#templates';
import { readableExample } from '../access/example.ts';
import { formatPermissions } from '../access/format-keys.ts';
import type { EffectivePermissions } from '../members/client/permissions.ts';
import { portalLink } from '../operations/portal/contact.ts';
import { withShellVariables } from '../operations/portal/script.ts';
import type { DeviceKeyType } from './device-keys.ts';
import type { PortalFiles } from './files.ts';

/** A user with a new certificate. */
interface Holder {
  readonly name: string;
  readonly isRoot: boolean;
  readonly rights: EffectivePermissions;
  /** The end dates of the user's roles, in words. */
  readonly ends: readonly string[];
  readonly renews: boolean;
  /** When the user has to sign in again, if their provider allows no renewal. */
  readonly signInBy: string | undefined;
  readonly portalKeyType: DeviceKeyType;
}

/** Describes permissions in words, as in `read and write keys that begin with /app/`. */
export const describePermissions = (rights: EffectivePermissions): readonly string[] =>
  formatPermissions(rights).map((line) =>
    line.replace(/^readwrite /, 'read and write ').replace(/ prefix /, ' keys that begin with '),
  );

/** What a user is told when they join and renew. */
export const describeAccess = ({
  rights,
  ends,
}: {
  readonly rights: EffectivePermissions;
  readonly ends: readonly string[];
}): readonly string[] => [...describePermissions(rights), ...ends];

/** The key or prefix with which a user tests their kit. */
export const exampleFor = ({ isRoot, rights }: Pick<Holder, 'isRoot' | 'rights'>): Kit['example'] =>
  isRoot ? undefined : readableExample(rights);

/**
 * Renders the files of a client kit that works in whichever folder it is unpacked. The private key is not among them,
 * because only the user has it.
 */
export function renderKitFiles(
  { settings, contact, signingKeys }: PortalFiles,
  { name, isRoot, rights, ends, renews, signInBy, portalKeyType }: Holder,
) {
  const example = exampleFor({ isRoot, rights });
  const isUpdated = renews && signInBy === undefined;
  const kit: Kit = {
    user: name,
    cluster: settings.cluster,
    endpoints: settings.endpoints,
    caFile: 'ca.crt',
    certificateFile: `${name}.crt`,
    keyFile: `${name}.key`,
    environmentFile: `${name}.env`,
    keyIsElsewhere: false,
    renews,
    ...(signInBy !== undefined && { signInAgain: `sign in again at ${contact.url}/ by ${signInBy}` }),
    permissions: isUpdated ? describeAccess({ rights, ends }) : describePermissions(rights),
    // A user can lose the role root, and a renewal could not remove the README's commands for root.
    isRoot: isRoot && !isUpdated,
    ...(example === undefined ? {} : { example }),
  };
  // A kit that can't be renewed has the scripts too, because they revoke the kit that it replaces.
  const renewal = { 'portal.pub': signingKeys[portalKeyType].publicKey, ...renewalScripts() };
  const texts = {
    ...(renews && renewal),
    'portal.url': `${portalLink(contact, '/')}\n`,
    [`${name}.env`]: kitEnvironment(kit, { hasCommands: false }),
    [`${name}.ps1`]: kitPowerShell(kit),
    'README.md': kitReadme({ ...kit, loaderFile: kitLoaderFile }),
  };
  return {
    texts,
    setupFiles: renderSetupFiles(kit),
    example: kitTestCommand(example),
    powerShellExample: kitTestCommand(example, 'powershell'),
  };
}

function renderSetupFiles(kit: Kit): Readonly<Record<string, string>> {
  const { user: name, cluster, example, signInAgain = '' } = kit;
  const forSh = { name, cluster, again: signInAgain, example: kitTestCommand(example), ...etcdctlSources };
  const forPowerShell = {
    name,
    cluster,
    again: signInAgain,
    example: kitTestCommand(example, 'powershell'),
    releases: etcdctlSources.releases,
  };
  const variables = Object.entries(forPowerShell).map(
    ([variable, value]) => `$${variable} = ${quotePowerShell(value)}\n`,
  );
  return {
    [kitLoaderFile]: kitLoader(name),
    '.setup.ps1': variables.join('') + templateFile('kit/setup.ps1'),
    '.setup.sh': withShellVariables(templateFile('kit/setup.sh'), forSh),
  };
}

export const renewalScripts = () => ({
  'renew.sh': templateFile('kit/renew.sh'),
  'renew-kit.ps1': templateFile('kit/renew-kit.ps1'),
});
