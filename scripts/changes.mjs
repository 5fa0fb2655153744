// Lets each step of the build skip its work while its files are as it left them.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** A change in one of these can affect every output. */
export const settingsFiles = ['package.json', 'package-lock.json', 'tsconfig.json'];

/**
 * @param {readonly string[]} folders
 * @returns {string[]}
 */
export const filesIn = (folders) =>
  folders
    .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

/**
 * Unlike mtime, ctime also changes when an older copy of a file is restored.
 * @param {readonly string[]} paths
 * @returns {Record<string, number | undefined>}
 */
export const changeTimes = (paths) =>
  Object.fromEntries(paths.map((path) => [path, statSync(path, { throwIfNoEntry: false })?.ctimeMs]));

const recordOf = (step) => join('dist/steps', `${step}.json`);

/**
 * @param {string} step
 * @returns {object} what it saved when it last succeeded
 */
export const readRecord = (step) =>
  existsSync(recordOf(step)) ? JSON.parse(readFileSync(recordOf(step), 'utf8')) : {};

/**
 * @param {string} step
 * @param {object} record
 * @returns {void}
 */
export function writeRecord(step, record) {
  const path = recordOf(step);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.${process.pid}`, JSON.stringify(record));
  renameSync(`${path}.${process.pid}`, path);
}

/**
 * Runs a step unless its inputs are unchanged, and its outputs exist.
 * @param {string} step
 * @param {readonly string[]} inputs
 * @param {() => Promise<{ outputs: string[] }>} run
 * @returns {Promise<string[]>} the outputs
 */
export async function runIfChanged(step, inputs, run) {
  const last = readRecord(step);
  const times = changeTimes(inputs);
  const isCurrent = JSON.stringify(times) === JSON.stringify(last.times) && last.outputs.every(existsSync);
  if (isCurrent) return last.outputs;
  const { outputs } = await run();
  writeRecord(step, { times, outputs });
  return outputs;
}
