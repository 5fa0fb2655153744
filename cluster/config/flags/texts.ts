// Parsers for flag values. All throw the ClusterError `flag-refused`, with etcd's message where there is one.

import { type Address, parseAddress } from '../../address.ts';
import { ClusterError } from '../../errors.ts';
import type { Retention } from '../../maintenance/index.ts';

/** A member in `--initial-cluster`. */
export interface InitialMember {
  readonly name: string;
  readonly urls: readonly Address[];
}

export const rejectFlagValue = (message: string, hint?: string): never => {
  throw new ClusterError('flag-refused', message, { hint });
};

export const splitList = (value: string): readonly string[] =>
  value
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');

/** Accepts the spellings of Go's strconv.ParseBool, which existing unit files use. */
export function parseBoolean(value: string): boolean {
  if (/^(1|t|T|TRUE|true|True)$/.test(value)) return true;
  if (/^(0|f|F|FALSE|false|False)$/.test(value)) return false;
  return rejectFlagValue(`invalid boolean value "${value}"`);
}

export function parseInteger(value: string, min: number, max: number): number {
  const number = /^[+-]?\d{1,20}$/.test(value) ? Number(value) : Number.NaN;
  if (Number.isNaN(number)) return rejectFlagValue(`invalid value "${value}": not a whole number`);
  if (number < min || number > max) return rejectFlagValue(`${number} is not between ${min} and ${max}`);
  return number;
}

export function parseAddresses(value: string): readonly Address[] {
  const addresses = splitList(value).map(parseAddress);
  if (addresses.length === 0) return rejectFlagValue('no valid URLs given');
  return addresses;
}

export function parseMembers(value: string): readonly InitialMember[] {
  const byName = new Map<string, Address[]>();
  for (const part of splitList(value)) {
    const at = part.indexOf('=');
    if (at < 1) rejectFlagValue(`"${part}" does not have the form NAME=URL`);
    byName.getOrInsert(part.slice(0, at), []).push(parseAddress(part.slice(at + 1)));
  }
  return [...byName].map(([name, addresses]) => ({ name, urls: addresses }));
}

const unitsMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3, // U+00B5
  μs: 1e-3, // U+03BC
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

/** Go stores durations as 64-bit nanoseconds, at most 292 years. */
const largestMs = 2 ** 63 * 1e-6;

/**
 * Parses a duration like Go's `time.ParseDuration`, into milliseconds: `10m`, `1h30m`, `500ms`, `1.5s`, `0`.
 * @throws {@link ClusterError} `flag-refused` with Go's message
 */
export function parseDuration(text: string): number {
  if (/^[+-]?0$/.test(text)) return 0;
  const match = /^([+-]?)((?:(?:\d+\.?\d*|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+)$/.exec(text);
  const parts = match?.[2];
  if (parts === undefined) return refuseDuration(text);
  const ms = [...parts.matchAll(/([\d.]+)([a-zµμ]+)/g)].reduce(
    (sum, [, count, unit]) => sum + Number(count) * (unitsMs[unit ?? ''] ?? Number.NaN),
    0,
  );
  if (!(ms < largestMs)) return refuseDuration(text);
  return match?.[1] === '-' ? -ms : ms;
}

function refuseDuration(text: string): never {
  const what = /^[+-]?[\d.]+$/.test(text) ? 'missing unit in duration' : 'invalid duration';
  return rejectFlagValue(`time: ${what} "${text}"`, 'durations need the unit ms, s, m or h: 500ms, 1h30m, 24h');
}

export interface FlagFinding {
  /** The flag or variable as it was written. */
  readonly flag: string;
  readonly message: string;
  readonly hint?: string;
}

/** Reports all problems in a single error, so that they can be fixed at once. */
export function throwFlagFindings(findings: readonly FlagFinding[]): never {
  const [first] = findings;
  const lines = findings.map(({ message, hint }) => (hint === undefined ? message : `${message} (${hint})`));
  if (first === undefined || findings.length > 1) {
    const list = lines.map((line) => `\n  ${line}`).join('');
    throw new ClusterError('flag-refused', `${findings.length} problems with the flags:${list}`, { findings });
  }
  throw new ClusterError('flag-refused', first.message, { findings, hint: first.hint });
}

export const addFinding = (findings: FlagFinding[], flag: string, message: string, hint?: string): void => {
  findings.push(hint === undefined ? { flag, message } : { flag, message, hint });
};

/** Returns the result of `read`. If it throws, adds a finding about the flag and returns `fallback`. */
export function parseOrAddFinding<Value>(
  findings: FlagFinding[],
  flag: string,
  read: () => Value,
  fallback: Value,
): Value {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    addFinding(findings, flag, `${flag}: ${error.message}`, error.hint);
    return fallback;
  }
}

const accepts =
  (parse: (text: string) => unknown) =>
  (text: string): boolean =>
    parseOrAddFinding([], '', () => parse(text), undefined) !== undefined;

export const isBoolean = accepts(parseBoolean);
export const isDuration = accepts(parseDuration);

/** When a log file is rotated; 0 means no limit. */
export interface LogRotation {
  readonly maxMegabytes: number;
  readonly maxDays: number;
  readonly maxFiles: number;
  readonly localTime: boolean;
  readonly compress: boolean;
}

/** @throws {@link ClusterError} `flag-refused` */
export function parseLogRotation(json: string): LogRotation {
  const fields = parseObject(json);
  const amount = (name: string): number => {
    const value = fields[name] ?? 0;
    return typeof value === 'number' && Number.isInteger(value) && value >= 0
      ? value
      : rejectFlagValue(`invalid log rotation config: ${name} is not a whole number >= 0`);
  };
  const choice = (name: string): boolean => {
    const value = fields[name] ?? false;
    return typeof value === 'boolean'
      ? value
      : rejectFlagValue(`invalid log rotation config: ${name} is neither true nor false`);
  };
  return {
    // As in etcd's rotation (lumberjack), 0 means the default size.
    maxMegabytes: amount('maxsize') || 100,
    maxDays: amount('maxage'),
    maxFiles: amount('maxbackups'),
    localTime: choice('localtime'),
    compress: choice('compress'),
  };
}

function parseObject(json: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(json);
    if (typeof value === 'object' && value !== null) return value as Record<string, unknown>;
  } catch {
    // Invalid JSON is reported below.
  }
  return rejectFlagValue(
    'improperly formatted log rotation config',
    'use a JSON object: {"maxsize": 100, "maxbackups": 5}',
  );
}

export type AutoCompaction = { readonly kind: 'off' } | Retention;

const hourMs = 3_600_000;

/**
 * Parses `--auto-compaction-mode` and `--auto-compaction-retention`. A number without a unit means hours or revisions;
 * an empty value means 0.
 * @throws {@link ClusterError} `flag-refused`
 */
export function parseAutoCompaction(mode: 'periodic' | 'revision', retention: string): AutoCompaction {
  const count = /^\+?\d{1,15}$/.test(retention) ? Number(retention) : undefined;
  if (count === 0 || retention === '') return { kind: 'off' };
  if (mode === 'revision') {
    if (count !== undefined) return { kind: 'revision', retainedRevisions: count };
    return rejectFlagValue(
      `"${retention}" is not a number of revisions`,
      'durations need --auto-compaction-mode=periodic',
    );
  }
  const retentionMs = count === undefined ? parseDuration(retention) : count * hourMs;
  if (retentionMs < 0) return rejectFlagValue(`${retention} is below 0`);
  return retentionMs === 0 ? { kind: 'off' } : { kind: 'periodic', retentionMs };
}

/**
 * The name that is most like `written`, if any is close: it starts with `written`, or differs in only a few letters.
 */
export function closestName(written: string, names: readonly string[]): string | undefined {
  const maxDistance = Math.max(2, Math.floor(written.length / 3));
  const ranked = names
    .map((name) => ({ name, distance: name.startsWith(`${written}-`) ? 1 : editDistance(written, name) }))
    .filter(({ distance }) => distance <= maxDistance)
    .sort((left, right) => left.distance - right.distance);
  return ranked[0]?.name;
}

/** Levenshtein distance, computed one row at a time. */
function editDistance(left: string, right: string): number {
  let row = Array.from({ length: right.length + 1 }, (_, at) => at);
  for (let i = 1; i <= left.length; i++) {
    const next = [i];
    for (let j = 1; j <= right.length; j++) {
      const replaced = (row[j - 1] ?? 0) + (left[i - 1] === right[j - 1] ? 0 : 1);
      next.push(Math.min(replaced, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[right.length] ?? 0;
}
