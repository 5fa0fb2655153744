// Finds out from the log of either engine why a member exited.

export interface ExitReason {
  readonly text: string;
  /** Not an error, but the end of the log. */
  readonly isTail?: true;
  /** The hint that the member printed. */
  readonly hint?: string;
}

/** The last line of etcd; a stack trace may follow. */
const fatalLinePattern = /^\{"level":"(fatal|panic|dpanic)"|^\d{4}-\d\d-\d\d [\d:.]+ C \| |^panic: /;

const lostDataPattern =
  /damaged|not whole|no usable store|is missing|already been (started|bootstrapped)|cannot open database|invalid database|crc mismatch|\bwal: |\bsnap(shotter)?: |out of range|removed from the cluster/i;

/** Whether a restart does not help, because the member's data is unusable. */
export const meansLostData = ({ text, hint }: ExitReason): boolean =>
  !/no space left|ENOSPC/i.test(text) && (lostDataPattern.test(text) || hint?.includes('member replace') === true);

const errorStart = 'error: ';
const hintStart = 'hint: ';

/** A line that a running member writes: JSON, or etcd 3.4's `2026-01-31 12:00:00.000000 I | …`. */
const ordinary = /^\{"level":"(debug|info|warn|error)"|^\d{4}-\d\d-\d\d [\d:.]+ [DINWE] \| /;

/**
 * The error that a member exited with: what `quorate serve` prints as `error: …`, `hint: …`, or etcd's last fatal line.
 */
export function finalError(lines: readonly string[]): ExitReason | undefined {
  const said = lines.slice(lines.findLastIndex((line) => ordinary.test(line)) + 1);
  const from = said.findIndex((line) => line.startsWith(errorStart));
  if (from === -1) {
    const last = said.find((line) => fatalLinePattern.test(line));
    return last === undefined ? undefined : { text: fatalText(last) };
  }
  const at = said.findIndex((line, position) => position > from && line.startsWith(hintStart));
  const text = said.slice(from, at === -1 ? undefined : at).join('\n');
  const hint = at === -1 ? undefined : said[at]?.slice(hintStart.length);
  return { text: text.slice(errorStart.length), ...(hint === undefined ? {} : { hint }) };
}

/** @example `cannot open database at …/member/snap/db (invalid database)` */
function fatalText(line: string): string {
  try {
    const { msg, error }: Record<string, unknown> = JSON.parse(line);
    return typeof error === 'string' ? `${msg}: ${error}` : String(msg);
  } catch {
    return line.replace(/^panic: |^.*? C \| ([\w/]+: )?/, '');
  }
}

/** For the log of a service that is restarted after each exit, so that other lines follow the error. */
export function lastExitReason(lines: readonly string[]): ExitReason | undefined {
  const at = lines.findLastIndex((line) => line.startsWith(errorStart) || fatalLinePattern.test(line));
  if (at === -1 || lines.slice(at).some((line) => line.includes('ready to serve'))) return undefined;
  const hint = lines.slice(at + 1, at + 4).find((line) => line.startsWith(hintStart));
  return finalError([lines[at] ?? '', ...(hint === undefined ? [] : [hint])]);
}
