// Lists the flags, variables, configuration entries and unit directives of a running etcd. Pure.

import { etcdFlags, isConfigFileKey, tlsSections } from '../../plan/etcd-flags.ts';
import { asRecord } from '../../util/input.ts';

export interface OldSetting {
  /** The setting as it was written, without its value: `--quota-backend-bytes`, `ETCD_NAME`, `Nice= in the unit`. */
  readonly label: string;
  /** The name of the etcd flag. Undefined if the setting is not a known flag. */
  readonly flag: string | undefined;
  readonly value: string;
  /** For a directive of the unit, its name and the values that are in effect. */
  readonly directive?: { readonly name: string; readonly values: readonly string[] };
}

export interface Outcome {
  readonly kind: 'kept' | 'replaced' | 'lost';
  /** The setting's name for display. It never includes a value that could be a secret. */
  readonly label: string;
  /** Why the setting is lost, or what effect that has. */
  readonly reason?: string;
}

const toSetting = (label: string, flag: string, value: string): OldSetting => ({
  label,
  flag: etcdFlags.has(flag) ? flag : undefined,
  value,
});

export const valueOfFlag = (settings: readonly OldSetting[], flag: string): string | undefined =>
  settings.find((setting) => setting.flag === flag)?.value || undefined;

export const isEnabled = (value = ''): boolean => /^(1|t|true)$/i.test(value);

/** Parses etcd's arguments by the rules of Go's `flag` package. If a flag is repeated, the last value counts. */
export function fromArguments(args: readonly string[]): OldSetting[] {
  const settings = new Map<string, OldSetting>();
  for (let at = 0; at < args.length; at++) {
    const [, name, given] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(args[at] ?? '') ?? [];
    if (name === undefined) continue;
    const takesNext = (etcdFlags.get(name)?.type ?? 'boolean') !== 'boolean';
    settings.set(name, toSetting(`--${name}`, name, given ?? (takesNext ? (args[++at] ?? '') : 'true')));
  }
  return [...settings.values()];
}

/** The variables that systemd or a shell sets automatically. */
const implicitVariables =
  /^(PATH|LANG|LANGUAGE|LC_\w+|HOME|LOGNAME|USER|SHELL|SHLVL|(OLD)?PWD|_|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|SYSTEMD_\w+|MEMORY_PRESSURE_\w+|(RUNTIME|STATE|CACHE|LOGS|CONFIGURATION|CREDENTIALS)_DIRECTORY)$/;

/**
 * Converts the process's environment to settings.
 * @param unit - The unit's text. Variables that it expands are skipped, because the resulting flags already cover them.
 */
export function fromEnvironment(assignments: readonly string[], unit: string): OldSetting[] {
  const expanded = new Set(unit.match(/(?<=\$\{?)\w+/g));
  return assignments.flatMap((assignment) => {
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(assignment) ?? [];
    const flag = /^ETCD_([A-Z0-9_]+)$/.exec(name)?.[1]?.toLowerCase().replaceAll('_', '-') ?? '';
    const isIrrelevant = !etcdFlags.has(flag) && (implicitVariables.test(name) || expanded.has(name));
    return value === '' || isIrrelevant ? [] : [toSetting(name, flag, value)];
  });
}

function fromEntry(label: string, flag: string, value: unknown): OldSetting[] {
  const isNanoseconds = etcdFlags.get(flag)?.type === 'duration' && typeof value === 'number';
  const text = `${value ?? ''}${isNanoseconds ? 'ns' : ''}`;
  return text === '' ? [] : [toSetting(label, flag, text)];
}

/** Converts the parsed contents of etcd's `--config-file` to settings. */
export function fromConfiguration(document: unknown): OldSetting[] {
  const entries = Object.entries(asRecord(document));
  if (entries.length === 0) throw new Error('it contains no settings');
  return entries.flatMap(([key, value]) => {
    const prefix = tlsSections.get(key);
    if (prefix === undefined) return fromEntry(key, isConfigFileKey(key) ? key : '', value);
    return Object.entries(asRecord(value)).flatMap(([inner, each]) => {
      const flag = inner.startsWith('allowed-') ? `${prefix || 'client-'}cert-${inner}` : prefix + inner;
      return fromEntry(`${key}.${inner}`, flag, each);
    });
  });
}

/** The directives for which Quorate's unit has equivalents. */
const replacedDirectives =
  /^(Description|Documentation|Type|ExecStart|Environment(File)?|User|Group|WorkingDirectory|StateDirectory|Restart(Sec)?|StartLimit\w+|Timeout(Start)?Sec|PermissionsStartOnly|WantedBy)$/;
const ownFileLimit = 65_536;

function isReplacedDirective(name: string, value: string): boolean {
  if (name === 'LimitNOFILE') return Number(value) <= ownFileLimit;
  if (['After', 'Wants', 'Requires'].includes(name)) return /^(network(-online)?\.target\s*)*$/.test(value);
  return replacedDirectives.test(name);
}

/**
 * Dependency directives accumulate over repeated lines, as `lists` do. For other kept directives, the last line counts.
 */
const dependencies = /^(After|Before|Wants|Requires|RequiresMountsFor|OnFailure)$/;
const lists = /^(Exec\w+|CPUAffinity|NUMAMask|(Block)?IO(Device|Read|Write)\w+)$/;

function linesInEffect(name: string, earlier: readonly string[], value: string): readonly string[] {
  // An empty value resets a directive, unless it is a dependency.
  if (value === '') return dependencies.test(name) ? earlier : [];
  return dependencies.test(name) || lists.test(name) ? [...earlier, value] : [value];
}

/**
 * Returns the unit's directives that Quorate's unit has no equivalent for.
 * @param text - The unit, followed by its drop-ins.
 */
export function fromUnit(text: string): OldSetting[] {
  const joined = text.replace(/^[ \t]*[#;].*\n/gm, '').replace(/\\\r?\n/g, ' ');
  const directives = new Map<string, readonly string[]>();
  for (const [, name = '', value = ''] of joined.matchAll(/^[ \t]*([\w-]+)[ \t]*=(.*)$/gm))
    directives.set(name, linesInEffect(name, directives.get(name) ?? [], value.replace(/\s+/g, ' ').trim()));
  return [...directives].flatMap(([name, lines]) => {
    const values = lines.filter((value) => !isReplacedDirective(name, value));
    if (values.length === 0) return [];
    return [{ label: `${name}= in the unit`, flag: undefined, value: values.join(' '), directive: { name, values } }];
  });
}
