// Recognises the kind of a file by its content, since copies are rarely named like the original.

import { basename } from 'node:path';
import { isConfigFileKey } from '../../../plan/etcd-flags.ts';

/** In the order in which files are read: each may name those that follow. */
export const sourceFormats = [
  'script',
  'unit',
  'compose',
  'manifest',
  'environment',
  'configuration',
  'unknown',
] as const;

export type SourceFormat = (typeof sourceFormats)[number];

/** Keys of etcd's configuration file that many other programs have too. */
const commonKeys = ['name', 'metrics', 'cors', 'logger', 'debug', 'proxy', 'discovery', 'log-level', 'log-format'];

function isConfiguration(text: string, name: string): boolean {
  const keys = [...text.matchAll(/(?:^|[{,])[ \t]{0,8}["']?([a-z][a-z0-9-]{0,80})["']?[ \t]{0,8}:(?!\/)/gm)];
  return keys.some(
    ([, key = '']) => isConfigFileKey(key) && (!commonKeys.includes(key) || /^etcd.*\.(ya?ml|conf)$/.test(name)),
  );
}

/** Whether every statement is a single assignment. In scripts, assignments are followed by commands. */
function isEnvironment(text: string): boolean {
  const statements = text
    .replace(/\\\n/g, ' ')
    // Templates also generate names and whole lines.
    .replace(/^[ \t]*‹[\w.%]*›[ \t]*$/gm, '')
    .replace(/‹[\w.%]*›/g, 'X')
    .replace(/="[^"]*"|='[^']*'/g, '=')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => !/^([#;]|\[[\w ]+\]$|$)/.test(line));
  const isAssignment = (line: string): boolean =>
    /^(export[ \t]+)?[A-Za-z_]\w*[ \t]*=/.test(line) && !/[ /]etcd( |$)/.test(line.replace(/=\S*/g, ''));
  return statements.length > 0 && statements.every(isAssignment);
}

export function detectSourceFormat(path: string, text: string): SourceFormat {
  const name = basename(path);
  if (/\.(md|rst|adoc|html)$/.test(name)) return 'unknown';
  if (/^#!.*\b(ba|da|z|a|k)?sh\b/.test(text) || name.endsWith('.sh')) return 'script';
  if (/^[ \t]*\[Service\][ \t]*$/m.test(text) && !/<<-?[ '"]*\w/.test(text) && !/\.ya?ml$/.test(name)) return 'unit';
  if (/^kind:[ \t]*["']?\w|^[ \t{]*"kind":/m.test(text)) return 'manifest';
  if (/^services:|^[ \t]+image:/m.test(text)) return 'compose';
  if (isEnvironment(text)) return 'environment';
  if (isConfiguration(text, name)) return 'configuration';
  return /\.(ya?ml|json|toml)$|^Dockerfile/.test(name) ? 'unknown' : 'script';
}
