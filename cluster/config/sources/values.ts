import { readFile } from 'node:fs/promises';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { ClusterError } from '../../errors.ts';
import { fileProblem } from '../../given-files.ts';
import { type FlagName, type FlagValues, flagNames, flags } from '../flags/flags.ts';
import { type Flag, isDefaultValue } from '../flags/kinds.ts';
import { parseOrAddFinding } from '../flags/texts.ts';
import {
  type Environment,
  type FlagDiagnostics,
  RawFlags,
  type RawFlagValue,
  readArguments,
  readEnvironment,
} from './written-flags.ts';
import type { ConfigFile } from './yaml-settings.ts';

export interface ParsedFlags extends FlagDiagnostics {
  readonly values: FlagValues;
  /** Flags that were set, as opposed to defaults. */
  readonly given: ReadonlySet<FlagName>;
  /** The unparsed text of each flag that was set, under the name that the user wrote. */
  readonly texts: Readonly<Record<string, string>>;
  readonly fromFile: boolean;
}

/** Reads the command line and the ETCD_* variables. Invalid flags keep their defaults. */
export function readFlags(args: readonly string[], environment: Environment): ParsedFlags {
  const notes: FlagDiagnostics = { findings: [], warnings: [] };
  const written = readArguments(args, notes);
  readEnvironment(environment, written, notes);
  return { ...readWritten(written, notes), fromFile: false };
}

/**
 * Reads the flags from a config file. As in etcd, command line and variables are then ignored, but unknown flags are
 * still refused.
 */
export function readFileFlags(file: ConfigFile, args: readonly string[], environment: Environment): ParsedFlags {
  const notes: FlagDiagnostics = { findings: [...file.findings], warnings: [...file.warnings] };
  const ignored = [
    ...[...readArguments(args, { findings: notes.findings, warnings: [] }).names].map((name) => `--${name}`),
    ...Object.keys(environment).filter((name) => name.startsWith('ETCD_')),
  ].filter((name) => name !== '--config-file' && name !== 'ETCD_CONFIG_FILE');
  if (ignored.length > 0) notes.warnings.push(`--config-file ${file.path} is used, ignored: ${ignored.join(', ')}`);
  const written = new RawFlags(notes);
  for (const { flag, text, source } of file.settings) written.take(flag, { text, source });
  return { ...readWritten(written, notes), fromFile: true };
}

function readWritten(written: RawFlags, notes: FlagDiagnostics): Omit<ParsedFlags, 'fromFile'> {
  written.checkTwins();
  const entries = flagNames.map((name) => [name, readOne(flags[name], written.get(name), notes)] as const);
  // FlagValues gives each flag the type that its parser returns.
  return { ...notes, values: Object.fromEntries(entries) as FlagValues, given: written.names, texts: written.texts };
}

function readOne(
  flag: Flag<unknown>,
  written: RawFlagValue | undefined,
  { findings, warnings }: FlagDiagnostics,
): unknown {
  if (written === undefined) return flag.fallback;
  const { text, source } = written;
  const value = parseOrAddFinding(findings, source, () => flag.parse(text), flag.fallback);
  if (flag.withoutEffect && value !== flag.fallback && !isDefaultValue(text, flag.standard)) {
    warnings.push(`${source} has no effect here: ${flag.description}`);
  }
  return value;
}

const maxBytes = 1024 ** 2;

/**
 * Reads the file named by `--config-file` or ETCD_CONFIG_FILE, for `readMemberConfig`; undefined when there is none.
 * @throws {@link ClusterError} `flag-refused` when it cannot be read; problems with its content are in `findings`
 */
export async function loadConfigFile(
  args: readonly string[],
  environment: Environment,
): Promise<ConfigFile | undefined> {
  const written = readArguments(args, { findings: [], warnings: [] });
  const path = written.get('config-file')?.text || environment.ETCD_CONFIG_FILE;
  if (path === undefined || path === '') return undefined;
  const text = await contentOf(path);
  // Imported on demand, because few members use a config file.
  const { readYamlSettings } = await import('./yaml-settings.ts');
  return readYamlSettings(path, text);
}

async function contentOf(path: string): Promise<string> {
  try {
    const problem = fileProblem(path, maxBytes);
    if (problem !== undefined) throw new Error(problem);
    const content = await readFile(path);
    return new TextDecoder(getBOMEncoding(content) ?? 'utf-8', { fatal: true }).decode(content);
  } catch (cause) {
    const reason =
      (cause as NodeJS.ErrnoException).code === 'ENOENT' ? 'no such file or directory' : (cause as Error).message;
    const hint = 'specify a readable YAML file in the format of etcd.conf.yml';
    throw new ClusterError('flag-refused', `--config-file: open ${path}: ${reason}`, { path, cause, hint });
  }
}
