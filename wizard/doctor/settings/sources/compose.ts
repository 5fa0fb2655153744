// Reads the services of a Compose file: https://compose-spec.io

import { dirname, isAbsolute, join } from 'node:path';
import { parseEnv } from 'node:util';
import { asRecord } from '../../../util/input.ts';
import { limitValueLength, unresolvedMarker } from '../values.ts';
import { findLaunchesInContainer } from './command.ts';
import { readComposeServices } from './compose-merge.ts';
import { type Mount, parseMount } from './container.ts';
import type { SourceFile, SourceFiles } from './files.ts';
import {
  type Environment,
  type LaunchContext,
  type ProcessLaunch,
  withUnresolvedInput,
  withVariables,
  type YamlMapping,
} from './launch.ts';
import { splitCommand } from './shell-words.ts';
import { asStringList } from './yaml.ts';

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
  const pairs = Object.entries(asRecord(service.environment));
  const variables = pairs.map(([name, value]) => [name, fill(String(value ?? `$${name}`))] as const);
  const container = {
    image: fill(String(service.image ?? '')),
    entryPoint: service.entrypoint === undefined || service.entrypoint === null ? undefined : words(service.entrypoint),
    command: words(service.command),
    // Of two mounts with the same target, the later file's applies.
    mounts: [service.volumes ?? []]
      .flat()
      .map((volume) => mountOf(volume, fill))
      .reverse(),
  };
  return findLaunchesInContainer(container, withVariables(context, variables), files);
}

export async function findLaunchesInCompose(file: SourceFile, files: SourceFiles): Promise<ProcessLaunch[]> {
  const folder = dirname(file.path);
  const dotenv = variablesOf((await files.at(join(folder, '.env')))?.text ?? '');
  const launches: ProcessLaunch[] = [];
  for (const { where, settings, gaps } of await readComposeServices(file, dotenv, files)) {
    const context: LaunchContext = {
      where,
      environment: new Map(),
      gaps,
      locate: (path) => (isAbsolute(path) ? path : join(folder, path)),
      isInstalled: false,
      depth: 0,
    };
    launches.push(...(await launchesOfService(settings, dotenv, context, files)));
  }
  return launches;
}
