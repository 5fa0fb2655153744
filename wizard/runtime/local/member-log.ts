import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { runFolder } from '../../workspace/layout.js';
import { fatalLinePattern } from '../log-patterns.js';

// Reads from a member's log why it exited. The log has JSON lines, and at its end the error in plain text.

export const logPath = (dir: string, name: string): string => join(dir, runFolder, `${name}.log`);

const tailBytes = 64 << 10;
const tailLines = 5;

export interface ExitReason {
  readonly text: string;
  /** Not an error, but the end of the log. */
  readonly isTail?: true;
  /** The hint that the member printed. */
  readonly hint?: string;
}

/** @param from where the log of this run begins: earlier runs have written to the same file */
async function textSince(path: string, from: number, maxBytes = tailBytes): Promise<string> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    const start = Math.max(from, size - maxBytes);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(Math.max(0, size - start)), { position: start });
    return buffer.toString('utf8', 0, bytesRead);
  } finally {
    await file.close();
  }
}

/** @example `12:00:01 warn: lost connection to peer name=m3` */
function plainLine(line: string): string {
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

const errorStart = 'error: ';
const hintStart = 'hint: ';

/** A line that a running member writes: JSON, or etcd 3.4's `2026-01-31 12:00:00.000000 I | …`. */
const ordinary = /^\{"level":"(debug|info|warn|error)"|^\d{4}-\d\d-\d\d [\d:.]+ [DINWE] \| /;

/**
 * The error that a member exited with: what `quorate serve` prints as `error: …`, `hint: …`, or etcd's last fatal line.
 */
function finalError(lines: readonly string[]): ExitReason | undefined {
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

async function linesSince(dir: string, name: string, from: number): Promise<readonly string[]> {
  const text = await textSince(logPath(dir, name), from).catch(() => '');
  return text
    .trimEnd()
    .split('\n')
    .filter((line) => line !== '');
}

/** Enough for the longest lines that members usually write. */
const lineBytes = 4096;

export async function readLogTail(dir: string, name: string, count: number): Promise<string> {
  const text = await textSince(logPath(dir, name), 0, count * lineBytes).catch(() => '');
  return text.trimEnd().split('\n').slice(-count).join('\n');
}

/** The error that the member exited with, or else the end of its log. */
export async function readExitReason(dir: string, name: string, from: number): Promise<ExitReason> {
  const lines = await linesSince(dir, name, from);
  const error = finalError(lines);
  if (error !== undefined) return error;
  if (lines.length === 0) return { text: 'its log is empty', isTail: true };
  return {
    isTail: true,
    text: `last lines of its log:\n${lines
      .slice(-tailLines)
      .map((line) => `  ${plainLine(line)}`)
      .join('\n')}`,
  };
}

/** The error with which its last run exited; undefined if it was stopped or killed, or is running. */
export const readLastLoggedError = async (dir: string, name: string): Promise<ExitReason | undefined> =>
  finalError(await linesSince(dir, name, 0));

/** Matches the log messages of all engines and releases that explain why a member is isolated. */
const cutOff =
  /cluster ID mismatch|belongs to another cluster|already been (started|bootstrapped)|quorate member replace/i;

/** Why a running member is cut off from the cluster, by its log. @param from where its run begins in the log */
export async function readIsolationReason(dir: string, name: string, from: number): Promise<string | undefined> {
  const line = (await linesSince(dir, name, from)).findLast((each) => cutOff.test(each));
  return line === undefined ? undefined : plainLine(line);
}
