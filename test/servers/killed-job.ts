// Interrupts a job before one of its writes to a host, with an `ssh` that counts them.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import which from 'which';
import { temporaryFolder } from '../support/folders.ts';

export interface KillPoint {
  /** The action of the host script. By default, all that write count. */
  readonly action?: string;
  /** Which of them the job does not get to, beginning with 1. An action on three hosts counts three times. */
  readonly number: number;
  readonly signal?: 'KILL' | 'TERM';
}

/** The actions that change nothing. Leases are included, because they are also renewed by a timer. */
const reads = `inspect identify 'probe_'* process log copy_header lease test_release has_bad_settings 'await_'*
  lost_data v2_keys package_facts installed_etcd free_kilobytes list_backups 'send_'* starts_empty first_start`;

export async function interruptingSsh(t: ExecutionContext, { action = '*', number, signal = 'KILL' }: KillPoint) {
  const folder = temporaryFolder(t);
  const [log, stop] = [join(folder, 'writes'), join(folder, 'stopped')];
  // The action follows the member's name and client port. The parent of ssh is the job's quorate.
  const script = `#!/bin/sh
write=$(printf '%s' "$*" | tr -d "'" | sed -n 's/.* \\(m[0-9]\\) 2379 \\([a-z0-9_]*\\).*/\\2 \\1/p')
case \${write% *} in
  '' | ${reads.split(/\s+/).join(' | ')}) ;;
  ${action})
    exec 9>>'${log}'; flock 9
    echo "$write" >&9
    if [ "$(wc -l <'${log}')" = ${number} ]; then echo "$write" >'${stop}'; kill -${signal} $PPID; exit 1; fi
    exec 9>&- ;;
esac
[ ${signal} = TERM ] || [ ! -e '${stop}' ] || exit 1
exec '${which.sync('ssh')}' "$@"
`;
  await writeFile(join(folder, 'ssh'), script, { mode: 0o755 });
  await writeFile(log, '');
  return {
    folder,
    /** The action and the member before which the job was interrupted. Undefined if it has fewer writes. */
    async stoppedBefore(): Promise<string | undefined> {
      return (await readFile(log, 'utf8')).split('\n')[number - 1] || undefined;
    },
  };
}
