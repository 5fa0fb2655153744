// The system libraries that a release needs, and the packages that provide them. templates/host/libraries.sh reports
// which of them a host lacks.

import { WizardError } from '../../../util/errors/errors.ts';
import type { Release } from '../../packaging/release.ts';
import { equals, type HostRequirement, has, not, refuseIf } from './conditions.ts';
import type { HostFacts } from './facts.ts';
import type { Host, HostContext } from './host.ts';

type PackageNames = ReadonlyMap<string, string>;

const debianPackages: PackageNames = new Map([
  ['libatomic.so.1', 'libatomic1'],
  ['libstdc++.so.6', 'libstdc++6'],
]);

const redHatPackages: PackageNames = new Map([
  ['libatomic.so.1', 'libatomic'],
  ['libstdc++.so.6', 'libstdc++'],
]);

const packagesByManager: ReadonlyMap<string, PackageNames> = new Map([
  ['apt-get', debianPackages],
  ['dnf', redHatPackages],
  ['yum', redHatPackages],
  ['zypper', debianPackages],
]);

const installCommand = (manager: string, packages: readonly string[]): string =>
  `${manager} install ${packages.join(' ')}`;

/**
 * Requires a host to have a library.
 * @param installsPackages - Whether the library is installed automatically if the host's package manager is known.
 */
export function libraryRequirements(library: string, installsPackages: boolean): HostRequirement[] {
  if (!debianPackages.has(library)) return [];
  const isMissing = equals('lacks-library', library);
  const what = `the library ${library} is missing`;
  const withCommand = [...packagesByManager].map(([manager, names]) =>
    refuseIf(
      [isMissing, equals('package-manager', manager)],
      what,
      `on that host, as root: ${installCommand(manager, [names.get(library) ?? ''])}`,
    ),
  );
  const hint = `install its package, which is ${debianPackages.get(library)} on Debian and ${redHatPackages.get(library)} on RHEL`;
  return [refuseIf([isMissing, not(has('package-manager'))], what, hint), ...(installsPackages ? [] : withCommand)];
}

/** Returns the packages that a host needs for these releases. Empty if its package manager is unknown. */
export function missingPackages(facts: HostFacts, releases: readonly (Release | undefined)[]): readonly string[] {
  const names = packagesByManager.get(facts.packageManager ?? '');
  const needed = releases.flatMap((release) => release?.requirements?.libraries ?? []);
  return facts.missingLibraries.flatMap((library) => (needed.includes(library) ? (names?.get(library) ?? []) : []));
}

/** @throws {@link WizardError} `host-unfit` if the package manager fails, with the command to run by hand. */
export async function installPackages(
  { report }: Pick<HostContext, 'report'>,
  { host, facts: { packageManager = '', missingLibraries } }: { readonly host: Host; readonly facts: HostFacts },
  packages: readonly string[],
): Promise<void> {
  if (packages.length === 0) return;
  const { name } = host.member;
  try {
    await host.run('install_packages', [packageManager, ...packages]);
  } catch (cause) {
    // 255 is a failure of ssh itself.
    if (!(cause instanceof WizardError) || cause.code !== 'host-failed' || cause.details.code === 255) throw cause;
    const missing = missingLibraries.map((library) => `the library ${library} is missing`).join(', ');
    const what = `${missing}, and ${packageManager} can't install ${packages.join(', ')}; no member was changed:\n  ${cause.message.replaceAll('\n', '\n  ')}`;
    const hint = `give the host of ${name} a source for ${packageManager}, or copy the package there and install it; then run the same command again`;
    throw new WizardError('host-unfit', what, { hint, cause });
  }
  report.say(`installed ${packages.join(', ')} on the host of ${name}`);
}
