import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates/shell';
import { mainScriptPath } from '../../version.ts';

/**
 * The node_modules folder in npx's cache, if `npx FILE` or `npx URL` installed this copy. Suggested commands then need
 * the full path, because `npx quorate` would fetch a different package from the registry.
 */
const [npxModules] = /^.*[\\/]_npx[\\/]\w+[\\/]node_modules/.exec(mainScriptPath) ?? [];

/** Returns the command that runs this copy of Quorate, such as `npx quorate`. If npm started it, it is not in PATH. */
export function cliInvocationName(): string {
  if (npxModules !== undefined) return quoteShellIfNeeded(join(npxModules, '.bin/quorate'));
  const script = process.env.npm_lifecycle_script ?? '';
  if (script.startsWith('node dist/bundle/main.js')) return 'npm start --';
  return /^["']?quorate\b/.test(script) ? 'npx quorate' : 'quorate';
}

/**
 * Returns a function that rewrites `quorate` commands in a text to match how it was invoked.
 * @param names - The command names.
 */
export function createCommandRewriter(names: readonly string[]): (text: string) => string {
  const words = [...new Set(names.map((name) => name.split(' ')[0])), 'COMMAND'].join('|');
  const line = new RegExp(`(?<![\\w./\\\\-]|npx )quorate (?=--|(?:${words})\\b)`, 'g');
  return (text) => text.replace(line, () => `${cliInvocationName()} `);
}
