import { dirname, isAbsolute, join } from 'node:path';
import { variableOf } from '#cluster/settings';
import { ownFlags } from '../etcd-flags.js';
import { launchesOfScript } from './command.js';
import { launchesOfCompose } from './compose.js';
import type { SourceFile, SourceFiles } from './files.js';
import type { Format } from './format.js';
import { type Launch, type LaunchContext, withGap, withVariables } from './launch.js';
import { launchesOfManifest } from './manifest.js';
import { parseEnvironmentFile } from './systemd-syntax.js';
import { launchesOfUnit, readEnvironmentFile } from './unit.js';

const contextOf = ({ name, path, gaps }: SourceFile): LaunchContext => ({
  where: name,
  environment: new Map(),
  gaps,
  locate: (named) => (isAbsolute(named) ? named : join(dirname(path), named)),
  isInstalled: false,
  depth: 0,
});

/** An environment file without its unit is taken for all settings of a member, unless it obviously lacks some. */
async function launchesOfEnvironment(file: SourceFile, files: SourceFiles): Promise<Launch[]> {
  readEnvironmentFile(file, files);
  const { variables } = parseEnvironmentFile(file.text.replace(/^[ \t]*export[ \t]/gm, ''));
  if (![...variables.keys()].some((name) => name.startsWith('ETCD_'))) return [];
  const context = withVariables(contextOf(file), variables);
  const program = ownFlags.some((flag) => variables.has(variableOf(flag))) ? 'quorate serve' : 'etcd';
  const lacksTls =
    /https:/.test([...variables.values()].join()) && !/_(CERT_FILE|AUTO_TLS)/.test([...variables.keys()].join());
  const hasArguments = [...variables.values()].some((value) => /^\s*--?[a-z]/.test(value));
  return [
    {
      ...(lacksTls || hasArguments ? withGap(context, 'the unit that reads it has more settings') : context),
      program,
      args: [],
    },
  ];
}

const readers: Readonly<Record<Format, (file: SourceFile, files: SourceFiles) => Promise<Launch[]>>> = {
  script: (file, files) => launchesOfScript(file.text, contextOf(file), files),
  unit: launchesOfUnit,
  compose: launchesOfCompose,
  manifest: launchesOfManifest,
  environment: launchesOfEnvironment,
  configuration: async (file) => [{ ...contextOf(file), program: 'etcd', args: [`--config-file=${file.path}`] }],
  unknown: async () => [],
};

/** The processes that a file starts. */
export async function launchesOf(file: SourceFile, files: SourceFiles): Promise<Launch[]> {
  try {
    return await readers[file.format](file, files);
  } catch (cause) {
    // The parsers are recursive. A file that is nested too deeply for them is reported as not understood.
    if (cause instanceof RangeError) return [];
    throw cause;
  }
}
