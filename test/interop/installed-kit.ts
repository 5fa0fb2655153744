// An application's machine, on which a copy of its kit is installed as the kit's README says.

import assert from 'node:assert';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../support/folders.ts';

export interface InstalledKit {
  readonly read: (file: string) => string;
  /** Runs the command after it with its own /etc, which has the kit's files, and without DIR. Needs root. */
  readonly wrapper: readonly string[];
}

export function installKit(t: ExecutionContext, dir: string, user: string): InstalledKit {
  const [copy, layers] = [temporaryFolder(t), temporaryFolder(t)];
  cpSync(join(dir, 'users', user), copy, { recursive: true });
  const read = (file: string): string => readFileSync(join(copy, file), 'utf8');
  const install = [...read('README.md').matchAll(/^ {4}sudo (.*)$/gm)].map(([, command]) => command).join(' && ');
  const [, account] = / -o (\S+)/.exec(install) ?? [];
  assert(account, 'the README says how to install the files');
  const script = `
    mount -t tmpfs none ${dir}
    mount -t tmpfs none ${layers}
    mkdir -m 755 ${layers}/upper ${layers}/work
    mount -t overlay none -o lowerdir=/etc,upperdir=${layers}/upper,workdir=${layers}/work /etc
    id ${account} >/dev/null 2>&1 || useradd --system ${account}
    (cd ${copy} && ${install})
    exec "$@"`;
  return { read, wrapper: ['unshare', '--mount', 'sh', '-ec', script, 'sh'] };
}
