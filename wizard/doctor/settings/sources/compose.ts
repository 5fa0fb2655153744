// Reads the services of a Compose file: https://compose-spec.io

import { dirname, isAbsolute, join } from 'node:path';
import { parseEnv } from 'node:util';
import { fieldsOf } from '../../../input.js';
import { limited, unknown } from '../values.js';
import { launchesOfCommand } from './command.js';
import { enterContainer, type Mount, parseMount } from './container.js';
import type { SourceFile, SourceFiles } from './files.js';
import {
  type Environment,
  type Fields,
  type Launch,
  type LaunchContext,
  parseAssignment,
  withGap,
  withVariables,
} from './launch.js';
import { splitCommand } from './shell-words.js';
import { readDocuments, textsOf } from './yaml.js';

const variablesOf = (text: string): Environment =>
  new Map(Object.entries(parseEnv(text)).map(([name, value]) => [name, String(value)]));

/** Replaces `$NAME`, `${NAME}` and `${NAME:-DEFAULT}`. Variables that `.env` lacks may come from the caller's shell. */
const interpolate = (text: string, variables: Environment): string =>
  text.replace(
    /\$(?:(\$)|(\w+)|\{(\w+)(?::?-([^${}]*)|[^${}]*)\})/g,
    (_, dollar?: string, bare?: string, braced = '', fallback?: string) =>
      dollar ?? limited(variables.get(bare ?? braced) || (fallback ?? unknown(bare ?? braced))),
  );

function mountOf(volume: unknown, fill: (text: string) => string): Mount {
  const { source = '', target } = fieldsOf(volume);
  return parseMount(fill(typeof volume === 'string' ? volume : `${source}:${target}`), '.');
}

async function launchesOfService(
  service: Fields,
  dotenv: Environment,
  outer: LaunchContext,
  files: SourceFiles,
): Promise<Launch[]> {
  const fill = (text: string): string => interpolate(text, dotenv);
  const words = (value: unknown): string[] =>
    typeof value === 'string' ? splitCommand(fill(value)) : textsOf(value).map(fill);
  let context = service.extends === undefined ? outer : withGap(outer, 'it extends another service');
  for (const entry of [service.env_file ?? []].flat()) {
    const path = fill(String(fieldsOf(entry).path ?? entry));
    const file = await files.follow(path, 'environment', outer);
    context =
      'text' in file
        ? withVariables(context, variablesOf(fill(file.text)))
        : withGap(context, `${path} ${file.reason}`);
  }
  const pairs = Array.isArray(service.environment)
    ? textsOf(service.environment).map((entry) => parseAssignment(entry) ?? ([entry, null] as const))
    : Object.entries(fieldsOf(service.environment));
  const variables = pairs.map(([name, value]) => [name, fill(String(value ?? `$${name}`))] as const);
  const container = {
    image: fill(String(service.image ?? '')),
    command: [...words(service.entrypoint), ...words(service.command)],
    mounts: [service.volumes ?? []].flat().map((volume) => mountOf(volume, fill)),
  };
  return launchesOfCommand(...enterContainer(container, withVariables(context, variables)), files);
}

export async function launchesOfCompose(file: SourceFile, files: SourceFiles): Promise<Launch[]> {
  const [document = {}] = readDocuments(file, files, 'yaml-invalid') ?? [];
  const folder = dirname(file.path);
  const dotenv = variablesOf((await files.at(join(folder, '.env')))?.text ?? '');
  const launches: Launch[] = [];
  // The first version of the format has its services at the top.
  for (const [name, service] of Object.entries(fieldsOf(document.services ?? document))) {
    const context: LaunchContext = {
      where: `${file.name} (service ${name})`,
      environment: new Map(),
      gaps: file.gaps,
      locate: (path) => (isAbsolute(path) ? path : join(folder, path)),
      isInstalled: false,
      depth: 0,
    };
    launches.push(...(await launchesOfService(fieldsOf(service), dotenv, context, files)));
  }
  return launches;
}
