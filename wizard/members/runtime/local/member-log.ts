import { appendFile, open } from 'node:fs/promises';
import { join } from 'node:path';
import { runFolder } from '../../../dir/layout.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { type ExitReason, finalError, formatLogLines, logFileHeading, plainLine } from '../log-patterns.ts';
import { readLaunch } from './last-launch.ts';

// Reads from a member's log why it exited. The log has JSON lines, and at its end the error in plain text.

export const logPath = (dir: string, name: string): string => join(dir, runFolder, `${name}.log`);

const tailBytes = 64 << 10;
/**
 * How much of the log to search for the exit reason. A crashing etcd prints about 600 bytes of stack traces per core.
 */
const exitBytes = 256 << 10;
const tailLines = 5;

/**
 * Reads the last `maxBytes` of a log, but nothing before `from`.
 * @param from - The offset at which this run's output begins; earlier runs wrote to the same file.
 */
async function textSince(path: string, from: number, maxBytes: number): Promise<string> {
  await using file = await open(path);
  const { size } = await file.stat();
  const start = Math.max(from, size - maxBytes);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(Math.max(0, size - start)), { position: start });
  return buffer.toString('utf8', 0, bytesRead);
}

async function linesOf(path: string, from: number, maxBytes: number): Promise<readonly string[]> {
  const text = await textSince(path, from, maxBytes).catch(() => '');
  return text
    .trimEnd()
    .split('\n')
    .filter((line) => line !== '');
}

/**
 * The lines that a member has printed, and those that its last run has written to the file in its setting `log-outputs`.
 * The file comes first, because such a member prints little but its last error.
 */
async function linesSince(dir: string, name: string, from: number, maxBytes = exitBytes): Promise<readonly string[]> {
  const { log } = (await readLaunch(dir, name).catch(() => undefined)) ?? {};
  if (log === undefined) return linesOf(logPath(dir, name), from, maxBytes);
  const own = await linesOf(logPath(dir, name), Math.max(from, log.printedFrom), maxBytes);
  return [...(await linesOf(log.path, log.from, maxBytes)), ...own];
}

/** The bytes to read per requested line, which is enough for the longest lines that members usually write. */
const lineBytes = 4096;

export async function readLogTail(dir: string, name: string, count: number): Promise<string> {
  const tailOf = async (path: string) => (await linesOf(path, 0, count * lineBytes)).slice(-count);
  const { log } = (await readLaunch(dir, name).catch(() => undefined)) ?? {};
  const ofFile = log === undefined ? [] : [logFileHeading(log.path), ...(await tailOf(log.path))];
  return [...(await tailOf(logPath(dir, name))), ...ofFile].join('\n');
}

const maxQuotedLength = 300;

/** The last line of a member's log, as plain text for a message. Undefined if the log is empty. */
export async function readLastLogLine(dir: string, name: string): Promise<string | undefined> {
  const line = (await linesSince(dir, name, 0, tailBytes)).at(-1);
  return line && escapeInvisible(plainLine(line).replace(/\s+/g, ' ').slice(0, maxQuotedLength));
}

/** The error that the member exited with, or else the end of its log. */
export async function readExitReason(dir: string, name: string, from: number): Promise<ExitReason> {
  const lines = await linesSince(dir, name, from);
  const error = finalError(lines);
  if (error !== undefined) return error;
  if (lines.length === 0) return { text: 'its log is empty', isTail: true };
  return { isTail: true, text: `last lines of its log:\n${formatLogLines(lines.slice(-tailLines))}` };
}

/** The error with which its last run exited; undefined if it was stopped or killed, or is running. */
export const readLastLoggedError = async (dir: string, name: string): Promise<ExitReason | undefined> =>
  finalError(await linesSince(dir, name, 0));

/** Matches the log messages of all engines and releases that explain why a member is isolated. */
const cutOff = /cluster ID mismatch|belongs to another cluster|already been (started|bootstrapped)/i;

/**
 * Returns the log line that explains why a running member is cut off from the cluster, if there is one.
 * @param from - The offset in the log at which the current run begins.
 */
export async function readIsolationReason(dir: string, name: string, from: number): Promise<string | undefined> {
  const line = (await linesSince(dir, name, from, tailBytes)).findLast((each) => cutOff.test(each));
  return line === undefined ? undefined : plainLine(line);
}

/** Appends a line to a log that ends with an error, so that the error is not attributed to the member's new data. */
export async function endLog(dir: string, name: string): Promise<void> {
  if ((await readLastLoggedError(dir, name)) === undefined) return;
  await appendFile(logPath(dir, name), `${JSON.stringify({ level: 'info', msg: 'Quorate moved the data aside' })}\n`);
}
