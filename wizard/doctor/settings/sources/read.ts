import { dirname, isAbsolute, join } from 'node:path';
import { flagToEnvName } from '#cluster/settings';
import { quorateOnlyFlags } from '../../../plan/etcd-flags.ts';
import { parseEnvironmentFile } from '../../../util/systemd-syntax.ts';
import { findLaunchesInScript } from './command.ts';
import { findLaunchesInCompose } from './compose.ts';
import type { SourceFile, SourceFiles } from './files.ts';
import type { SourceFormat } from './format.ts';
import { type LaunchContext, type ProcessLaunch, withUnresolvedInput, withVariables } from './launch.ts';
import { findLaunchesInManifest } from './manifest.ts';
import { findLaunchesInUnit, readEnvironmentFile } from './unit.ts';

const contextOf = ({ name, path, gaps }: SourceFile): LaunchContext => ({
  where: name,
  environment: new Map(),
  gaps,
  locate: (named) => (isAbsolute(named) ? named : join(dirname(path), named)),
  isInstalled: false,
  depth: 0,
});

/**
 * An environment file without its unit is assumed to hold all of a member's settings, unless it obviously lacks some.
 */
async function launchesOfEnvironment(file: SourceFile, files: SourceFiles): Promise<ProcessLaunch[]> {
  readEnvironmentFile(file, files);
  const { variables } = parseEnvironmentFile(file.text.replace(/^[ \t]*export[ \t]/gm, ''));
  if (![...variables.keys()].some((name) => name.startsWith('ETCD_'))) return [];
  const context = withVariables(contextOf(file), variables);
  const program = quorateOnlyFlags.some((flag) => variables.has(flagToEnvName(flag))) ? 'quorate serve' : 'etcd';
  const lacksTls =
    /https:/.test([...variables.values()].join()) && !/_(CERT_FILE|AUTO_TLS)/.test([...variables.keys()].join());
  const hasArguments = [...variables.values()].some((value) => /^\s*--?[a-z]/.test(value));
  return [
    {
      ...(lacksTls || hasArguments
        ? withUnresolvedInput(context, 'the unit that reads it has more settings')
        : context),
      program,
      args: [],
    },
  ];
}

const readers: Readonly<Record<SourceFormat, (file: SourceFile, files: SourceFiles) => Promise<ProcessLaunch[]>>> = {
  script: (file, files) => findLaunchesInScript(file.text, contextOf(file), files),
  unit: findLaunchesInUnit,
  compose: findLaunchesInCompose,
  manifest: findLaunchesInManifest,
  environment: launchesOfEnvironment,
  configuration: async (file) => [{ ...contextOf(file), program: 'etcd', args: [`--config-file=${file.path}`] }],
  unknown: async () => [],
};

/** The processes that a file starts. */
export async function findLaunchesInFile(file: SourceFile, files: SourceFiles): Promise<ProcessLaunch[]> {
  try {
    return await readers[file.format](file, files);
  } catch (cause) {
    // The parsers are recursive. A file that is nested too deeply for them is reported as not understood.
    if (cause instanceof RangeError) return [];
    throw cause;
  }
}
