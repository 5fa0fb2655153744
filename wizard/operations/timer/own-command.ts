// How a scheduled job runs this Quorate, by a path that also holds after an upgrade where there is one.

import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import which from 'which';
import { executableLinkPath } from '../../members/packaging/archive.ts';
import { packageRoot } from '../../members/packaging/contents.ts';
import { stableNodePath } from '../../util/macos.ts';
import { mainScriptPath } from '../../version.ts';

const systemPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

const leadsHere = (path: string): boolean => existsSync(path) && realpathSync(path).startsWith(`${packageRoot}/`);

/** pnpm has a folder for each version, and a script in PATH that names the current one in a comment. */
function findPnpmScript(): string | undefined {
  const script = which.sync('quorate', { nothrow: true });
  const [, target] = (script && /^# cmd-shim-target=(.+)$/m.exec(readFileSync(script, 'utf8'))) || [];
  return script && target !== undefined && leadsHere(target) ? resolve(script) : undefined;
}

interface OwnCommand {
  readonly words: readonly [string, ...string[]];
  /** The programs and scripts that it runs. */
  readonly paths: readonly string[];
}

export function ownCommand(): OwnCommand {
  if (leadsHere(executableLinkPath)) return { words: [executableLinkPath], paths: [executableLinkPath] };
  const [node, script] = [stableNodePath(), findPnpmScript()];
  if (script === undefined) return { words: [node, mainScriptPath], paths: [node, mainScriptPath] };
  return {
    words: ['/usr/bin/env', `PATH=${dirname(node)}:${systemPath}`, script],
    paths: [node, script, mainScriptPath],
  };
}
