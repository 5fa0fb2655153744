import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Runs a script with this Node.js. If it fails, so does this process, with the same exit code.
 * @param {readonly string[]} args
 * @param {Record<string, string>} [environment]
 * @returns {void}
 */
export function node(args, environment = {}) {
  const options = { stdio: 'inherit', env: { ...process.env, ...environment } };
  const { status, error } = spawnSync(process.execPath, args, options);
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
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
