// With `node --import`, makes Linux look like a Mac to Quorate. Linux's ps has the options that it uses there.

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

/** Native packages still have to load their Linux binaries. */
const isNativeLoader = (caller: string): boolean => /node_modules|\(node:|at node:/.test(caller);

Object.defineProperty(process, 'platform', {
  get: () => (isNativeLoader(new Error().stack?.split('\n')[2] ?? '') ? 'linux' : 'darwin'),
});

const isLinuxOnly = (path: unknown): boolean => /^\/(proc|run\/systemd|etc\/machine-id)(\/|$)/.test(String(path));

function hideLinuxPaths(module: object, names: readonly string[]): void {
  for (const name of names) {
    const original = Reflect.get(module, name);
    Reflect.set(module, name, (path: unknown, ...rest: unknown[]) =>
      original(isLinuxOnly(path) ? `/absent${path}` : path, ...rest),
    );
  }
}

hideLinuxPaths(fs, ['existsSync', 'readFileSync', 'readdirSync', 'readlinkSync']);
hideLinuxPaths(fs.promises, ['readFile', 'readdir', 'readlink']);
os.hostname = () => process.env.IMITATED_HOSTNAME ?? 'mac.local';
syncBuiltinESMExports();
