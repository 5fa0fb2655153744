import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Runs a script with this Node.js.
 * @param {readonly string[]} args
 * @param {Record<string, string>} [environment]
 * @returns {number} its exit code
 */
export function exitCodeOf(args, environment = {}) {
  const options = { stdio: 'inherit', env: { ...process.env, ...environment } };
  const { status, error } = spawnSync(process.execPath, args, options);
  if (error !== undefined) throw error;
  return status ?? 1;
}

/** Runs a script. If it fails, so does this process, with the same exit code. @param {readonly string[]} args @returns {void} */
export function node(args) {
  const code = exitCodeOf(args);
  if (code !== 0) process.exit(code);
}

/**
 * The script of a package's command. Unlike the files in node_modules/.bin, it needs no shell on Windows.
 * @param {string} name of the package
 * @param {string} [command]
 * @returns {string}
 */
export function binOf(name, command = name) {
  const folder = join('node_modules', name);
  const { bin } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  return join(folder, typeof bin === 'string' ? bin : bin[command]);
}
