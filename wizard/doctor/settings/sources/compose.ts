// Reads the services of a Compose file: https://compose-spec.io

import { dirname, isAbsolute, join } from 'node:path';
import { parseEnv } from 'node:util';
import { asRecord } from '../../../input.js';
import { limitValueLength, unresolvedMarker } from '../values.js';
import { findLaunchesInCommand } from './command.js';
import { enterContainer, type Mount, parseMount } from './container.js';
import type { SourceFile, SourceFiles } from './files.js';
import {
  type Environment,
  type LaunchContext,
  type ProcessLaunch,
  parseAssignment,
  withUnresolvedInput,
  withVariables,
  type YamlMapping,
} from './launch.js';
import { splitCommand } from './shell-words.js';
import { asStringList, readYamlDocuments } from './yaml.js';

const variablesOf = (text: string): Environment =>
  new Map(Object.entries(parseEnv(text)).map(([name, value]) => [name, String(value)]));

/** Replaces `$NAME`, `${NAME}` and `${NAME:-DEFAULT}`. Variables that `.env` lacks may come from the caller's shell. */
const interpolate = (text: string, variables: Environment): string =>
  text.replace(
    /\$(?:(\$)|(\w+)|\{(\w+)(?::?-([^${}]*)|[^${}]*)\})/g,
    (_, dollar?: string, bare?: string, braced = '', fallback?: string) =>
      dollar ?? limitValueLength(variables.get(bare ?? braced) || (fallback ?? unresolvedMarker(bare ?? braced))),
  );

function mountOf(volume: unknown, fill: (text: string) => string): Mount {
  const { source = '', target } = asRecord(volume);
  return parseMount(fill(typeof volume === 'string' ? volume : `${source}:${target}`), '.');
}

async function launchesOfService(
  service: YamlMapping,
  dotenv: Environment,
  outer: LaunchContext,
  files: SourceFiles,
): Promise<ProcessLaunch[]> {
  const fill = (text: string): string => interpolate(text, dotenv);
  const words = (value: unknown): string[] =>
    typeof value === 'string' ? splitCommand(fill(value)) : asStringList(value).map(fill);
  let context = service.extends === undefined ? outer : withUnresolvedInput(outer, 'it extends another service');
  for (const entry of [service.env_file ?? []].flat()) {
    const path = fill(String(asRecord(entry).path ?? entry));
    const file = await files.follow(path, 'environment', outer);
    context =
      'text' in file
        ? withVariables(context, variablesOf(fill(file.text)))
        : withUnresolvedInput(context, `${path} ${file.reason}`);
  }
  const pairs = Array.isArray(service.environment)
    ? asStringList(service.environment).map((entry) => parseAssignment(entry) ?? ([entry, null] as const))
    : Object.entries(asRecord(service.environment));
  const variables = pairs.map(([name, value]) => [name, fill(String(value ?? `$${name}`))] as const);
  const container = {
    image: fill(String(service.image ?? '')),
    command: [...words(service.entrypoint), ...words(service.command)],
    mounts: [service.volumes ?? []].flat().map((volume) => mountOf(volume, fill)),
  };
  return findLaunchesInCommand(...enterContainer(container, withVariables(context, variables)), files);
}

export async function findLaunchesInCompose(file: SourceFile, files: SourceFiles): Promise<ProcessLaunch[]> {
  const [document = {}] = readYamlDocuments(file, files, 'yaml-invalid', '1.2') ?? [];
  const folder = dirname(file.path);
  const dotenv = variablesOf((await files.at(join(folder, '.env')))?.text ?? '');
  const launches: ProcessLaunch[] = [];
  // The first version of the format has its services at the top.
  for (const [name, service] of Object.entries(asRecord(document.services ?? document))) {
    const context: LaunchContext = {
      where: `${file.name} (service ${name})`,
      environment: new Map(),
      gaps: file.gaps,
      locate: (path) => (isAbsolute(path) ? path : join(folder, path)),
      isInstalled: false,
      depth: 0,
    };
    launches.push(...(await launchesOfService(asRecord(service), dotenv, context, files)));
  }
  return launches;
}
