import { parseArchitecture } from '../../members/packaging/platform.ts';
import type { InstallerRelease } from '../../members/packaging/release.ts';
import { type Options, parseReleaseOptions } from './catalogue/options.ts';

/**
 * Reads the options of `deploy --script` and `init --installers` that select what the installers contain.
 * @throws {@link WizardError} `usage` if the processor is unknown.
 */
export function parseInstallerOptions(
  given: Pick<Options<'deploy'>, 'etcd' | 'program' | 'node' | 'arch'>,
): InstallerRelease {
  const architecture = given.arch === undefined ? undefined : parseArchitecture(given.arch);
  return { ...parseReleaseOptions(given), architecture };
}
