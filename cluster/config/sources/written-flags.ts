import { type FlagName, flagNames, flagToEnvName, isFlagName } from '../flags/flags.ts';
import { deprecatedFlagNames, findReplacementFlag, isBooleanFlag, isExperimental } from '../flags/renamed.ts';
import { closestName, type FlagFinding, parseOrAddFinding } from '../flags/texts.ts';

/** Problems with the flags: findings are errors that prevent startup, warnings do not. */
export interface FlagDiagnostics {
  readonly findings: FlagFinding[];
  readonly warnings: string[];
}

/** The unparsed text of a flag, and where it comes from, for messages (`--name`, `ETCD_NAME`, `FILE:3: name`). */
export interface RawFlagValue {
  readonly text: string;
  readonly source: string;
}

/** A value given with a deprecated flag, converted to the current flag. */
interface WrittenOlder extends RawFlagValue {
  readonly today: FlagName;
  /** The value as it was written, before the conversion. */
  readonly given: string;
}

export class RawFlags {
  readonly #notes: FlagDiagnostics;
  readonly #flags = new Map<FlagName, RawFlagValue>();
  readonly #older = new Map<string, WrittenOlder>();
  readonly #asWritten = new Map<string, string>();

  constructor(notes: FlagDiagnostics) {
    this.#notes = notes;
  }

  get(name: FlagName): RawFlagValue | undefined {
    const older = this.#olderOf(name);
    const today = this.#flags.get(name);
    if (name !== 'feature-gates' || older[0] === undefined) return today ?? older.at(-1);
    // Several older flags may each have set a different gate.
    const all = today === undefined ? older : [...older, today];
    return { text: all.map(({ text }) => text).join(','), source: older[0].source };
  }

  get names(): ReadonlySet<FlagName> {
    return new Set([...this.#flags.keys(), ...[...this.#older.values()].map(({ today }) => today)]);
  }

  /** The text of every flag, under the name that the user wrote. */
  get texts(): Readonly<Record<string, string>> {
    return Object.fromEntries([...this.#asWritten]);
  }

  /** The text given with exactly this name, which may be an older one. */
  textAs(name: string): string | undefined {
    return this.#asWritten.get(name);
  }

  /**
   * Sets a flag by any name that it had in etcd. As in Go, the last value applies if a name is repeated. Returns false
   * for an unknown name.
   */
  take(name: string, { text, source }: RawFlagValue): boolean {
    this.#asWritten.set(name, text);
    if (isFlagName(name)) {
      this.#flags.set(name, { text, source });
      return true;
    }
    const successor = findReplacementFlag(name);
    if (successor === undefined) return false;
    const today = parseOrAddFinding(this.#notes.findings, source, () => successor.textFor(text), undefined);
    const instead = today === undefined ? `--${successor.name}` : `--${successor.name}=${today}`;
    this.#notes.warnings.push(`${source} is deprecated, use ${instead}`);
    if (today === undefined) this.#older.delete(name);
    else this.#older.set(name, { today: successor.name, text: today, given: text, source });
    return true;
  }

  /**
   * Call after all flags are set: reports flags that were set under two names, and drops the value of the older name.
   */
  checkTwins(): void {
    for (const [name, older] of this.#older) {
      const finding = twinFinding(name, older, this.#twinOf(name, older));
      if (finding === undefined) continue;
      this.#notes.findings.push(finding);
      this.#older.delete(name);
    }
  }

  #olderOf(name: FlagName): readonly WrittenOlder[] {
    return [...this.#older.values()].filter(({ today }) => today === name);
  }

  /** Finds a second value for the same flag, given under its current name or another older name. */
  #twinOf(name: string, { today }: WrittenOlder): RawFlagValue | undefined {
    const others = [...this.#older].filter(([other, older]) => other !== name && older.today === today);
    return this.#flags.get(today) ?? (today === 'feature-gates' ? undefined : others[0]?.[1]);
  }
}

/** Like etcd, refuses an `experimental-` flag together with its current name, even when the values are equal. */
function twinFinding(name: string, older: WrittenOlder, twin: RawFlagValue | undefined): FlagFinding | undefined {
  const { today, text, source } = older;
  if (twin === undefined) return undefined;
  if (today === 'feature-gates') return gateFinding(name, older, twin);
  if (isExperimental(name)) {
    const message = `cannot set --${name} and --${today} at the same time, please use --${today} only`;
    return { flag: source, message };
  }
  if (twin.text === text) return undefined;
  const message = `${source} and ${twin.source} set --${today} to different values`;
  return { flag: source, message, hint: `only use --${today}` };
}

function gateFinding(name: string, { text, given, source }: WrittenOlder, twin: RawFlagValue): FlagFinding | undefined {
  const gateOf = (setting: string): string | undefined => setting.split('=')[0]?.trim();
  const setting = twin.text.split(',').find((one) => gateOf(one) === gateOf(text));
  if (setting === undefined) return undefined;
  const today = `--feature-gates=${setting.trim()}`;
  const message = `cannot specify both flags: --${name}=${given} and ${today} at the same time, please just use ${today}`;
  return { flag: source, message };
}

function unknownFlag(name: string): FlagFinding {
  const meant = closestName(name, flagNames);
  const hint = meant === undefined ? 'see quorate serve --help' : `did you mean --${meant}?`;
  return { flag: name, message: `flag provided but not defined: --${name}`, hint };
}

/**
 * Parses a command line by the rules of Go's `flag` package: `--x=v` or `--x v`, with one dash or two; booleans accept
 * a value only after `=`. If a flag is repeated, the last one applies.
 */
export function readArguments(args: readonly string[], notes: FlagDiagnostics): RawFlags {
  const written = new RawFlags(notes);
  for (let at = 0; at < args.length; at++) {
    const argument = args[at] ?? '';
    const match = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(argument);
    const name = match?.[1];
    if (name === undefined) {
      notes.findings.push({ flag: argument, message: `'${argument}' is not a valid flag` });
      continue;
    }
    if (!isFlagName(name) && findReplacementFlag(name) === undefined) {
      notes.findings.push(unknownFlag(name));
      if (match?.[2] === undefined && isValue(args[at + 1])) at++;
      continue;
    }
    const text = match?.[2] ?? (isBooleanFlag(name) ? 'true' : args[++at]);
    if (text === undefined) notes.findings.push({ flag: name, message: `flag needs an argument: --${name}` });
    else written.take(name, { text, source: `--${name}` });
  }
  return written;
}

// Treats the word after an unknown flag as its value, so that it is not reported as well.
const isValue = (next: string | undefined): boolean => next !== undefined && !next.startsWith('-');

export type Environment = Readonly<Record<string, string | undefined>>;

const flagOf = new Map([...deprecatedFlagNames, ...flagNames].map((name) => [flagToEnvName(name), name]));

/** Variables for etcd's own development and for unsupported machines, which are ignored. */
const idle: ReadonlySet<string> = new Set(['ETCD_VERIFY', 'ETCD_UNSUPPORTED_ARCH']);

/**
 * Adds the settings in ETCD_* variables. An empty variable counts as unset, and an unknown one causes a warning. A
 * variable that contradicts a command-line flag is refused; etcd refuses it even if the values are equal.
 */
export function readEnvironment(environment: Environment, written: RawFlags, notes: FlagDiagnostics): void {
  for (const [variable, text] of Object.entries(environment)) {
    if (!variable.startsWith('ETCD_') || text === undefined || text === '' || idle.has(variable)) continue;
    const name = flagOf.get(variable);
    const given = name === undefined ? undefined : written.textAs(name);
    if (name === undefined) {
      notes.warnings.push(`unrecognized environment variable ${variable}`);
    } else if (given === undefined) {
      written.take(name, { text, source: variable });
    } else if (given !== text) {
      const message = `conflicting environment variable ${variable} is shadowed by corresponding command-line flag`;
      notes.findings.push({ flag: variable, message, hint: `unset ${variable} or remove --${name}` });
    }
  }
}
