// Finds the files of a Compose project, and merges them as `docker compose` does.

import { basename, dirname, join, resolve } from 'node:path';
import { type Document, isNode, isScalar, visit } from 'yaml';
import { pathExists } from '#pki';
import { asRecord, valueAt } from '../../../util/input.ts';
import { doctorWarningFinding } from '../../finding.ts';
import type { SourceFile, SourceFiles } from './files.ts';
import { type Environment, parseAssignment, type YamlMapping } from './launch.ts';
import { asStringList, readYamlDocuments } from './yaml.ts';

export interface ComposeService {
  readonly where: string;
  readonly settings: YamlMapping;
  readonly gaps: readonly string[];
}

/** Compose uses the first of each list that exists. */
const baseNames = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const overrideNames = ['compose', 'docker-compose'].flatMap((stem) => [
  `${stem}.override.yml`,
  `${stem}.override.yaml`,
]);

/** Plain objects have no tags, so `a: !reset` becomes the key `!reset a`. */
const moveTagsToKeys = (document: Document): void =>
  visit(document, {
    Pair(_, { key, value }) {
      if (isScalar(key) && isNode(value) && (value.tag === '!reset' || value.tag === '!override'))
        key.value = `${value.tag} ${key.value}`;
    },
  });

function readServices(file: SourceFile, files: SourceFiles): YamlMapping | undefined {
  const documents = readYamlDocuments(file, files, 'yaml-invalid', '1.2', moveTagsToKeys);
  if (documents === undefined) return undefined;
  const [document = {}] = documents;
  if (document.include !== undefined)
    files.findings.push(
      doctorWarningFinding(
        'settings-incomplete',
        file.name,
        'include is not followed',
        'check the output of docker compose config',
      ),
    );
  // The first version of the format has its services at the top.
  return asRecord(document.services ?? document);
}

function mergeMappings(
  base: unknown,
  override: unknown,
  mergeValue: (before: unknown, value: unknown, key: string) => unknown,
): YamlMapping {
  const merged = new Map(Object.entries(asRecord(base)));
  for (const [tagged, value] of Object.entries(asRecord(override))) {
    const [, tag, key = tagged] = /^!(reset|override) (.*)/.exec(tagged) ?? [];
    if (tag === 'reset') merged.delete(key);
    else merged.set(key, mergeValue(tag === 'override' ? undefined : merged.get(key), value, key));
  }
  return Object.fromEntries(merged);
}

/** Covers the settings that affect how etcd starts. `environment` becomes a mapping. */
function mergeSetting(before: unknown, value: unknown, key: string): unknown {
  if (key === 'volumes' || key === 'env_file') return [before ?? [], value ?? []].flat();
  if (key !== 'environment') return value;
  const variables = Array.isArray(value)
    ? Object.fromEntries(asStringList(value).map((entry) => parseAssignment(entry) ?? [entry, null]))
    : value;
  return mergeMappings(before, variables, (_, text) => text);
}

/** Whether a file is invalid alone, because one of its services has no image. */
const isFragment = (services: YamlMapping = {}): boolean =>
  Object.values(services)
    .map(asRecord)
    .some(({ image, build, extends: parent }) => (image ?? build ?? parent) === undefined);

/** Compose may keep a variable despite `!reset`, if an earlier file has it in a list. */
function resetGaps(parts: readonly unknown[], service: string): string[] {
  const environments = parts.map((services) => valueAt(services, service, 'environment'));
  const resets = environments.some((each) => Object.keys(asRecord(each)).some((key) => key.startsWith('!reset ETCD_')));
  return resets && environments.some(Array.isArray) ? ['the effect of !reset on a list of variables is unknown'] : [];
}

async function firstExisting(folder: string, names: readonly string[]): Promise<string[]> {
  for (const name of names) if (await pathExists(join(folder, name))) return [join(folder, name)];
  return [];
}

/** In the order in which they apply. */
async function projectPaths({ path }: SourceFile, dotenv: Environment, files: SourceFiles): Promise<string[]> {
  const folder = dirname(path);
  const name = basename(path);
  const following: string[] = [];
  for (const other of files.unused().filter(({ format }) => format === 'compose')) {
    const isPart = overrideNames.includes(basename(other.path)) || isFragment(readServices(other, files));
    if (!isPart || dirname(other.path) !== folder) break;
    following.push(other.path);
  }
  if (overrideNames.includes(name)) return [...(await firstExisting(folder, baseNames)), path, ...following];
  if (following.length > 0) return [path, ...following];
  const listed = (dotenv.get('COMPOSE_FILE') ?? '')
    .split(dotenv.get('COMPOSE_PATH_SEPARATOR') || ':')
    .map((each) => resolve(folder, each));
  if (listed.includes(path)) return listed;
  return baseNames.includes(name) ? [path, ...(await firstExisting(folder, overrideNames))] : [path];
}

export async function readComposeServices(
  file: SourceFile,
  dotenv: Environment,
  files: SourceFiles,
): Promise<ComposeService[]> {
  const [names, gaps]: [string[], string[]] = [[], []];
  const parts: unknown[] = [];
  let merged: YamlMapping = {};
  for (const path of await projectPaths(file, dotenv, files)) {
    const part = path === file.path ? file : await files.at(path);
    const services = part && readServices(part, files);
    parts.push(services);
    names.push(names.length === 0 ? (part?.name ?? path) : basename(path));
    gaps.push(...(part && services ? part.gaps : [`${path} can't be read`]));
    merged = mergeMappings(merged, services, (before, service) => mergeMappings(before, service, mergeSetting));
  }
  return Object.entries(merged).map(([name, settings]) => ({
    where: `${names.join(' + ')} (service ${name})`,
    settings: asRecord(settings),
    gaps: [...gaps, ...resetGaps(parts, name)],
  }));
}
