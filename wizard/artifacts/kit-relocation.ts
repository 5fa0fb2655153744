// Lets a NAME.env with absolute paths find the folder to which its kit was copied.

import { quoteShellIfNeeded } from '#templates/shell';
import { kitCheck } from './kit-location.ts';

/** Without the file's own folder, the working directory counts only if the original kit can't be read. */
function relocation(user: string): string {
  const inKit = (file: string): string => `"$QUORATE_KIT"/${quoteShellIfNeeded(file)}`;
  const certificate = inKit(`${user}.crt`);
  return `# A copy of this folder uses its own files.
export QUORATE_KIT=
test -r "$ETCDCTL_CERT" || export QUORATE_KIT="$PWD"
! command -v declare >/dev/null || eval 'test ! -f "\${BASH_SOURCE:-$0}" || QUORATE_KIT=$(CDPATH= cd -- "$(dirname -- "\${BASH_SOURCE:-$0}")" >/dev/null && pwd)'
test -z "$QUORATE_KIT" || test ! -f ${certificate} || export ETCDCTL_CACERT=${inKit('ca.crt')} ETCDCTL_CERT=${certificate} ETCDCTL_KEY=${inKit(`${user}.key`)}
${kitCheck}`;
}

/** For settings with absolute paths, which every shell can still source from any folder while the kit is not moved. */
export const addRelocation = (settings: string, user: string): string => `${settings.trimEnd()}\n${relocation(user)}`;

/** Reverses `addRelocation`, so that the rest of the file can be validated. */
export const removeRelocation = (settings: string, user: string): string =>
  settings.replace(`\n${relocation(user)}`, '\n');
