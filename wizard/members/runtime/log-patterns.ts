// Finds out from the log of either engine why a member exited.

import type { ClusterError } from '#cluster';

export interface ExitReason {
  readonly text: string;
  /** Set if no error was found, and `text` is only the end of the log. */
  readonly isTail?: true;
  /** The hint that the member printed. */
  readonly hint?: string;
  /** The error code that the member logged with `errorCodeLine`. etcd logs none. */
  readonly code?: string;
  /** The version of the member's data, if etcd exited because that is newer than its own. */
  readonly dataVersion?: string;
}

/** Matches the last line that etcd logs before a fatal exit. A stack trace may follow it. */
const fatalLinePattern = /^\{"level":"(fatal|panic|dpanic)"|^\d{4}-\d\d-\d\d [\d:.]+ C \| |^panic: |^fatal error: /;

/** etcd does not log the rejection of its settings as a fatal error. */
export const isRejectionOfSettings = (line: string): boolean => /(error verifying|failed to verify) flags/.test(line);

const lostDataPattern =
  /damaged|not whole|no usable store|is missing|already been (started|bootstrapped)|cannot open database|invalid database|crc mismatch|\bwal: |\bsnap(shotter)?: |out of range|removed from the cluster/i;

// Later releases read these codes in logs, so they must not change.
const dataUnusable = 'data-unusable';
const diskFailed = 'disk-failed';

const lostDataCodes: readonly string[] = [dataUnusable, 'member-removed'];

/**
 * Codes that members log both for lost data and for other failures, each with the pattern that indicates lost data.
 * "Bootstrapped" is etcd's wording.
 */
const ambiguousCodes: Readonly<Record<string, RegExp>> = {
  'flag-refused': /already been bootstrapped/,
  'data-dir-refused': lostDataPattern,
  'store-damaged': lostDataPattern,
  'log-damaged': lostDataPattern,
  'snapshot-damaged': lostDataPattern,
};

/** etcd 3.6 and later name the data's storage version, and earlier versions its cluster version. */
const newerDataPattern =
  /version \\?"(3\.\d+)\.\d+\\?" is not supported|lower than determined cluster version(?:: |.*"determined-cluster-version":")?(3\.\d+)?/;

/**
 * Failures of the host rather than the data, each with its remedy. The engines report some of them in the same words as
 * damage, such as `cannot open database …`.
 */
const hostProblems: readonly (readonly [pattern: RegExp, remedy: string])[] = [
  [/no space left|disk quota exceeded|ENOSPC/i, 'free some space on its disk'],
  [
    /(?<!bind: |listen EACCES: |auth: |etcdserver: )permission denied/i,
    'give the user that runs the member access to that path (chown, chmod)',
  ],
  [/read-only file system|file system is read-only|EROFS/i, 'check its file system, and mount it read-write'],
  [/address already in use|:\d+ is in use by/i, 'stop the program that uses that port (ss -ltnp shows it)'],
  [/cannot allocate memory|out of memory|ENOMEM/i, 'give the member more memory'],
  [
    newerDataPattern,
    'install the newer etcd again, and start the members; Quorate can then downgrade them while they run',
  ],
];

/** Returns the remedy for a problem of the member's machine, such as a full disk. Undefined for any other cause. */
export const hostRemedy = ({ text }: ExitReason): string | undefined =>
  hostProblems.find(([pattern]) => pattern.test(text))?.[1];

/** Whether a restart does not help, because the member's data is unusable. */
export function meansLostData({ text, code }: ExitReason): boolean {
  if (hostRemedy({ text }) !== undefined) return false;
  if (code === undefined) return lostDataPattern.test(text);
  if (lostDataCodes.includes(code)) return true;
  return ambiguousCodes[code]?.test(text) === true;
}

/** Whether the member can be started again once its disk is repaired. */
export const meansDiskFailure = ({ code }: ExitReason): boolean => code === diskFailed;

/**
 * Whether the log reports a cluster ID mismatch. Both sides log that, so it does not show which has the wrong data. A
 * member that lost its data after a restore logs it too, but is excluded because it also says that its data is lost.
 */
export const suggestsForeignData = (log: string): boolean =>
  /cluster ID mismatch|(belongs to|the data of) another cluster/i.test(log) && !/the data of \S+ is lost/.test(log);

const errorStart = 'error: ';
const hintStart = 'hint: ';
const codeStart = 'code: ';

/** Formats the `code:` line that `quorate serve` prints last, after an error and its hint. */
export function errorCodeLine({ code, details }: ClusterError): string {
  if (details.needsReplacement === true) return codeStart + dataUnusable;
  return codeStart + (code === 'disk-full' || 'errno' in details ? diskFailed : code);
}

const isErrorField = (line: string): boolean => line.startsWith(hintStart) || line.startsWith(codeStart);

const fieldValue = (lines: readonly string[], start: string): string | undefined =>
  lines.find((line) => line.startsWith(start))?.slice(start.length);

/** A line that a running member writes: JSON, or etcd 3.4's `2026-01-31 12:00:00.000000 I | …`. */
const ordinary = /^\{"level":"(debug|info|warn|error)"|^\d{4}-\d\d-\d\d [\d:.]+ [DINWE] \| /;

/**
 * The error that a member exited with: what `quorate serve` prints as `error: …`, `hint: …` and `code: …`, or etcd's
 * last fatal line.
 */
export function finalError(lines: readonly string[]): ExitReason | undefined {
  const said = lines.slice(lines.findLastIndex((line) => ordinary.test(line)) + 1);
  const from = said.findIndex((line) => line.startsWith(errorStart));
  if (from === -1) {
    const fatal = said.findIndex((line) => fatalLinePattern.test(line));
    return fatal === -1 ? undefined : etcdExitReason(said.slice(fatal));
  }
  const at = said.findIndex((line, position) => position > from && isErrorField(line));
  const text = said.slice(from, at === -1 ? undefined : at).join('\n');
  const hint = fieldValue(said.slice(from), hintStart);
  const code = fieldValue(said.slice(from), codeStart);
  return { text: text.slice(errorStart.length), ...(hint && { hint }), ...(code && { code }) };
}

/**
 * Builds the exit reason from etcd's fatal line and stack trace. bbolt has no checksums and can crash with any message
 * on a bad page, so database damage is recognized by the top stack frame.
 */
function etcdExitReason([fatal = '', ...trace]: readonly string[]): ExitReason {
  const text = fatalText(fatal);
  const frame = trace.find((line) => /^[\w.-]+\/\S+\(.*\)$/.test(line));
  const isDamage = frame?.includes('/bbolt') === true && hostRemedy({ text }) === undefined;
  const [, storage, dataVersion = storage] = newerDataPattern.exec(fatal) ?? [];
  return { text: isDamage ? `its database is damaged (${text})` : text, ...(dataVersion && { dataVersion }) };
}

/**
 * Extracts the message from a fatal log line, such as `cannot open database at …/member/snap/db (invalid database)`.
 */
function fatalText(line: string): string {
  try {
    const { msg, error, panic }: Record<string, unknown> = JSON.parse(line);
    const cause = error ?? panic;
    return typeof cause === 'string' ? `${msg}: ${cause}` : String(msg);
  } catch {
    return line.replace(/^panic: |^.*? C \| ([\w/]+: )?/, '');
  }
}

/**
 * etcd logs a panic with its cause, and Go then repeats only the message. If `at` is the index of that repetition,
 * returns the index of etcd's line, and otherwise `at`.
 */
function findLoggedPanic(lines: readonly string[], at: number): number {
  const [, message] = /^panic: (.*)/.exec(lines[at] ?? '') ?? [];
  if (message === undefined) return at;
  const previous = lines.slice(0, at).findLastIndex((line) => fatalLinePattern.test(line));
  return lines[previous]?.includes(`"msg":${JSON.stringify(message)}`) === true ? previous : at;
}

/**
 * Returns the index of the line with the last exit error, or -1. etcd 3.4 writes to the journal without levels, so its
 * error is the last line before systemd reports the exit.
 */
function findExitLine(lines: readonly string[]): number {
  const marked = lines.findLastIndex((line) => line.startsWith(errorStart) || fatalLinePattern.test(line));
  const exit = lines.findLastIndex((line) => line.endsWith('Main process exited, code=exited, status=1/FAILURE'));
  const before = lines.slice(0, Math.max(exit, 0));
  const start = before.findLastIndex((line) => line.startsWith('etcd Version: '));
  return start > marked ? before.findLastIndex((line) => line !== '') : findLoggedPanic(lines, marked);
}

/**
 * Finds the last exit error in the log of a service that restarts automatically, where other lines follow the error.
 * Undefined if the member has served since.
 */
export function lastExitReason(lines: readonly string[]): ExitReason | undefined {
  const at = findExitLine(lines);
  if (at === -1 || lines.slice(at).some((line) => line.includes('ready to serve'))) return undefined;
  if (lines[at]?.startsWith(errorStart) !== true) return etcdExitReason(lines.slice(at));
  return finalError([lines[at] ?? '', ...lines.slice(at + 1, at + 5).filter(isErrorField)]);
}

/** Precedes the lines of the file in the setting `log-outputs`, which follow what the member has printed. */
export const logFileHeading = (path: string): string => `==> ${path} <==`;

/** Like `lastExitReason`, for a log that may end with the lines of such a file. Those come first, because they say more. */
export function lastExitReasonOfLogs(lines: readonly string[]): ExitReason | undefined {
  const at = lines.findIndex((line) => /^==> \/.* <==$/.test(line));
  if (at === -1) return lastExitReason(lines);
  return lastExitReason(lines.slice(at + 1)) ?? lastExitReason(lines.slice(0, at));
}

/** Converts a JSON log line to text, such as `12:00:01 warn: lost connection to peer name=m3`. */
export function plainLine(line: string): string {
  try {
    const { level, ts, msg, ...fields }: Record<string, unknown> = JSON.parse(line);
    if (typeof msg !== 'string') return line;
    const time = typeof ts === 'string' ? `${ts.slice(11, 19)} ` : '';
    const rest = Object.entries(fields).map(
      ([name, value]) => ` ${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
    );
    return `${time}${level}: ${msg}${rest.join('')}`;
  } catch {
    return line;
  }
}

/** Formats log lines for a message: indented, and with JSON converted to text. */
export const formatLogLines = (lines: readonly string[]): string =>
  lines.map((line) => `  ${plainLine(line)}`).join('\n');
