// Shortens the loading of the bundle, which is most of the time of a command such as `status`.

import { existsSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { enableCompileCache, registerHooks } from 'node:module';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { version } from '../version.ts';

export const cacheFolder = (): string => join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'quorate');

const isOwn = (path: string): boolean => statSync(path).uid === process.geteuid?.();

/**
 * Compiled code runs with access to the CA key, so it is only kept where no other account can write. Node's default
 * is in /tmp, and under sudo, HOME may be another user's.
 */
function enableCodeCache(): void {
  const folder = join(cacheFolder(), 'code', version());
  try {
    if (!isOwn(homedir())) return;
    // Only one version's code is kept.
    if (!existsSync(folder)) rmSync(dirname(folder), { recursive: true, force: true });
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    if (isOwn(folder) && (statSync(folder).mode & 0o077) === 0) enableCompileCache(folder);
  } catch {
    // Without a home folder that can be written, the code is compiled each time.
  }
}

/** The parts of the bundle import each other some 1,700 times, and Node.js would ask the file system for each. */
function resolvePartsDirectly(bundle: string): void {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const isPart = /^\.\/\w+\.js$/.test(specifier) && context.parentURL?.replace(/[^/]*$/, '') === bundle;
      if (!isPart) return nextResolve(specifier, context);
      return { url: bundle + specifier.slice('./'.length), format: 'module', shortCircuit: true };
    },
  });
}

/** Call before the commands are imported. */
export function speedUpLoading(): void {
  enableCodeCache();
  resolvePartsDirectly(new URL('.', import.meta.url).href);
}
