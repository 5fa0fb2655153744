import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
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

/**
 * The same, but collects what it prints, so that several can run at once.
 * @param {readonly string[]} args
 * @param {Record<string, string>} environment
 * @returns {Promise<{ code: number, output: string }>}
 */
export async function outputOf(args, environment) {
  const options = { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...environment } };
  const child = spawn(process.execPath, args, options);
  const chunks = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => chunks.push(chunk));
  const [code] = await once(child, 'close');
  return { code: code ?? 1, output: Buffer.concat(chunks).toString() };
}

/**
 * Runs a script. If it fails, so does this process, with the same exit code.
 * @param {readonly string[]} args
 * @returns {void}
 */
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

/**
 * @param {string} message
 * @returns {never}
 */
export function failUsage(message) {
  process.stderr.write(`error: ${message}\n`);
  process.exit(2);
}
