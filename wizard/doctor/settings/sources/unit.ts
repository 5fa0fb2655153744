// Reads a systemd service with its drop-ins and environment files.

import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { isReadDenied } from '../../../util/file-access.ts';
import { parseEnvironmentFile, splitWords, unitLines } from '../../../util/systemd-syntax.ts';
import { doctorErrorFinding, doctorWarningFinding } from '../../finding.ts';
import { isResolved, placeholderMarker, unresolvedMarker } from '../values.ts';
import { findLaunchesInCommand } from './command.ts';
import type { SourceFile, SourceFiles } from './files.ts';
import {
  type LaunchContext,
  type ProcessLaunch,
  parseAssignment,
  withUnresolvedInput,
  withVariables,
} from './launch.ts';
import { readUnitAccount } from './unit-account.ts';

/** Where systemd looks for units, the lowest priority first. */
const unitFolders = ['/lib/systemd/system', '/usr/lib/systemd/system', '/run/systemd/system', '/etc/systemd/system'];

interface Directive {
  readonly key: string;
  readonly value: string;
  /** The file and the line. */
  readonly where: string;
}

/**
 * The tree that a unit is installed in: '' for this machine, a folder for a copy of a host. Undefined for a single
 * file.
 */
const rootOf = (path: string): string | undefined =>
  /^(.*?)(?:\/etc|\/run|\/usr\/lib|\/lib)\/systemd\/system\//.exec(path)?.[1];

/** The unit and its drop-ins, in the order in which they apply. The given file may be any of them. */
async function partsOf(file: SourceFile, files: SourceFiles): Promise<{ name: string; parts: SourceFile[] }> {
  const isDropIn = dirname(file.path).endsWith('.service.d');
  const unitPath = isDropIn ? dirname(file.path).slice(0, -'.d'.length) : file.path;
  const name = basename(unitPath);
  const root = rootOf(file.path);
  const folders = root === undefined ? [dirname(unitPath)] : unitFolders.map((folder) => root + folder);
  const dropIns = new Map<string, string>();
  for (const folder of folders.map((each) => join(each, `${name}.d`))) {
    if (isReadDenied(folder)) files.noteUnreadPart(folder, 'permission denied');
    for (const entry of await readdir(folder).catch(() => []))
      if (entry.endsWith('.conf')) dropIns.set(entry, join(folder, entry));
  }
  const read = (path: string) => files.at(path);
  const units = isDropIn ? await Promise.all(folders.map((folder) => read(join(folder, name)))) : [file];
  const paths = [...dropIns].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
  const parts = [units.findLast((unit) => unit !== undefined), ...(await Promise.all(paths.map(read)))];
  return { name, parts: parts.filter((part) => part !== undefined) };
}

function directivesOf({ name, text }: SourceFile, files: SourceFiles): Directive[] {
  return unitLines(text).flatMap(({ number, section, text: line }) => {
    const report = (what: string, hint: string): Directive[] => {
      files.findings.push(doctorErrorFinding('unit-syntax', name, `line ${number}: ${what}`, hint));
      return [];
    };
    if (section !== 'Service') return [];
    if (line.startsWith('-'))
      return report('these flags are not part of the command', 'end the line before with a backslash');
    const [key = '', value = ''] =
      /^([^=]*)=(.*)$/s
        .exec(line)
        ?.slice(1)
        .map((part) => part.trim()) ?? [];
    if (key === 'ExecStart' && value.endsWith('\\'))
      report('the command ends at a backslash', 'end each line with one backslash, and no space after it');
    if (['ExecStart', 'Environment'].includes(key) && splitWords(value) === undefined)
      return report('a quote is not closed', 'add the closing quote');
    return [{ key, value, where: name }];
  });
}

/** The values of a directive that can be repeated. An empty one resets the list. */
function valuesOf(directives: readonly Directive[], key: string): string[] {
  const values = directives.filter((each) => each.key === key).map(({ value }) => value);
  return values.slice(values.lastIndexOf('') + 1);
}

function specifiersOf(unit: string): (text: string) => string {
  const name = unit.replace(/\.service$/, '');
  const [prefix = name, instance] = name.split('@');
  const values: Readonly<Record<string, string | undefined>> = {
    '%': '%',
    n: unit,
    N: name,
    p: prefix,
    i: instance || undefined,
    t: '/run',
    S: '/var/lib',
    E: '/etc',
  };
  return (text) => text.replace(/%([A-Za-z%])/g, (whole, letter: string) => values[letter] ?? unresolvedMarker(whole));
}

/** Reports the lines that systemd skips. */
export function readEnvironmentFile(file: SourceFile, files: SourceFiles): ReadonlyMap<string, string> {
  const { variables, ignored } = parseEnvironmentFile(file.text);
  if (ignored.some((name) => /^export\s/.test(name)))
    files.findings.push(
      doctorWarningFinding(
        'settings-ignored',
        file.name,
        'systemd skips the lines that begin with export',
        'remove export',
      ),
    );
  return variables;
}

async function withEnvironmentFile(context: LaunchContext, value: string, files: SourceFiles): Promise<LaunchContext> {
  const path = value.replace(/^-/, '');
  const file = await files.follow(path, 'environment', context);
  if ('text' in file)
    return { ...withVariables(context, readEnvironmentFile(file, files)), gaps: [...context.gaps, ...file.gaps] };
  if (!(file.isMissing && context.isInstalled)) return withUnresolvedInput(context, `${path} ${file.reason}`);
  if (!value.startsWith('-'))
    files.findings.push(
      doctorErrorFinding('unit-refused', context.where, `EnvironmentFile=${path} does not exist`, 'create it'),
    );
  return context;
}

/** `$NAME` as a word of its own is split into words; `${NAME}` is replaced within its word. */
function expand(words: readonly string[], { environment, gaps }: LaunchContext): string[] {
  return words.flatMap((word) => {
    const [, whole] = /^\$(\w+)$/.exec(word) ?? [];
    if (whole !== undefined)
      return splitWords(environment.get(whole) ?? (gaps.length > 0 ? unresolvedMarker(whole) : '')) ?? [];
    return word.replace(/\$\$|\$\{(\w+)\}/g, (_, name?: string) => {
      if (name === undefined) return '$';
      // systemd expands an unset variable to nothing. In a URL that is never intended: the file is an envsubst
      // template.
      const unset = word.includes('://') ? placeholderMarker(name) : '';
      return environment.get(name) ?? (gaps.length > 0 ? unresolvedMarker(name) : unset);
    });
  });
}

/** Removes the prefixes of ExecStart=, and expands variables unless they forbid it. */
function commandOf(line: string, context: LaunchContext): string[] {
  const [prefixes = ''] = /^[-@:+!]*/.exec(line) ?? [];
  const words = splitWords(line.slice(prefixes.length)) ?? [];
  // With @, the second word is only the name of the process.
  const command = words.filter((word, at) => word !== '\\' && !(at === 1 && prefixes.includes('@')));
  return prefixes.includes(':') ? command : expand(command, context);
}

/** Reports a missing WorkingDirectory=, unless it is optional, or the unit may create or mount it. */
async function checkWorkingDirectory(
  values: (key: string) => string[],
  { where, isInstalled, account }: LaunchContext,
  files: SourceFiles,
): Promise<void> {
  const folder = values('WorkingDirectory').at(-1) ?? '';
  if (!isInstalled || !isAbsolute(folder) || !isResolved(folder) || account?.mayAlterMachine !== false) return;
  const managed = ['State', 'Runtime', 'Cache', 'Logs', 'Configuration'].flatMap((kind) => values(`${kind}Directory`));
  const names = managed.flatMap((line) => line.split(/[\s:/]+/));
  if (names.includes(basename(folder))) return;
  const code = await stat(folder).then(
    () => undefined,
    (error: NodeJS.ErrnoException) => error.code,
  );
  if (code === 'ENOENT')
    files.findings.push(
      doctorErrorFinding('unit-refused', where, `WorkingDirectory=${folder} does not exist`, 'create it'),
    );
}

export async function findLaunchesInUnit(file: SourceFile, files: SourceFiles): Promise<ProcessLaunch[]> {
  const { name, parts } = await partsOf(file, files);
  const directives = parts.flatMap((part) => directivesOf(part, files));
  const values = (key: string): string[] => valuesOf(directives, key).map(specifiersOf(name));
  const root = rootOf(file.path);
  const folder = values('WorkingDirectory').at(-1)?.replace(/^-/, '') ?? '/';
  const assignments = values('Environment').flatMap((line) => splitWords(line) ?? []);
  let context: LaunchContext = {
    where: parts[0]?.name ?? file.name,
    environment: new Map(assignments.map(parseAssignment).filter((pair) => pair !== undefined)),
    gaps: parts.flatMap(({ gaps }) => gaps),
    locate: (path) => (root ?? '') + (isAbsolute(path) ? path : join(folder, path)),
    isInstalled: root === '',
    // The copy of a host has other owners and modes.
    account: root ? undefined : readUnitAccount(values),
    depth: 0,
  };
  for (const value of values('EnvironmentFile')) context = await withEnvironmentFile(context, value, files);
  await checkWorkingDirectory(values, context, files);
  const commands = values('ExecStart');
  if (commands.length > 1 && values('Type').at(-1) !== 'oneshot') {
    const hint = 'to replace the command in a drop-in, put an empty ExecStart= before it';
    files.findings.push(doctorErrorFinding('unit-refused', context.where, 'ExecStart= is set more than once', hint));
  }
  if (commands.length > 1) files.skip(context.where, 'only the last ExecStart= is read');
  const command = commands.at(-1);
  if (command !== undefined) {
    const words = commandOf(command, context);
    const [path = ''] = words;
    const binary = context.isInstalled && isAbsolute(path) && isResolved(path) ? path : undefined;
    return findLaunchesInCommand(words, { ...context, binary }, files);
  }
  if (![...context.environment.keys()].some((variable) => variable.startsWith('ETCD_'))) return [];
  return [{ ...withUnresolvedInput(context, 'it has no ExecStart='), program: 'etcd', args: [] }];
}
