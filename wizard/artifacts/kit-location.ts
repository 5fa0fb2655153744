// Lets NAME.env find the folder to which its kit was unpacked or copied. This module also runs in the browser.

import { quoteShellIfNeeded } from '#templates/shell';

// Only bash and zsh have `declare`, and know which file they are sourcing. `eval` hides their syntax from fish.
const lookup = `export QUORATE_KIT="$PWD"
! command -v declare >/dev/null || eval 'QUORATE_KIT=$(CDPATH= cd -- "$(dirname -- "\${BASH_SOURCE:-$0}")" >/dev/null && test -f ca.crt && pwd) || QUORATE_KIT=$PWD'
`;
const check = `test -f "$ETCDCTL_CERT" || echo "$ETCDCTL_CERT does not exist: change to the folder of the kit, and source this file again" >&2
`;

/** Makes paths relative to the file instead of the working directory. Other shells than bash and zsh report a wrong folder. */
export const addKitLookup = (settings: string): string =>
  settings.replaceAll('="$PWD"/', '="$QUORATE_KIT"/').replace(/^(?=export )/m, () => lookup) + check;

/** Reverses `addKitLookup`, so that the rest of the file can be validated. Removes whole lines only. */
export function removeKitLookup(settings: string): string {
  const added = `${lookup}${check}`.trimEnd().split('\n');
  const others = settings.split('\n').filter((line) => !added.includes(line));
  return others.join('\n').replaceAll('="$QUORATE_KIT"/', '="$PWD"/');
}

/** Without the file's own folder, the working directory counts only if the original kit can't be read. */
function relocation(user: string): string {
  const inKit = (file: string): string => `"$QUORATE_KIT"/${quoteShellIfNeeded(file)}`;
  const certificate = inKit(`${user}.crt`);
  return `# A copy of this folder uses its own files.
export QUORATE_KIT=
test -r "$ETCDCTL_CERT" || export QUORATE_KIT="$PWD"
! command -v declare >/dev/null || eval 'test ! -f "\${BASH_SOURCE:-$0}" || QUORATE_KIT=$(CDPATH= cd -- "$(dirname -- "\${BASH_SOURCE:-$0}")" >/dev/null && pwd)'
test -z "$QUORATE_KIT" || test ! -f ${certificate} || export ETCDCTL_CACERT=${inKit('ca.crt')} ETCDCTL_CERT=${certificate} ETCDCTL_KEY=${inKit(`${user}.key`)}
${check}`;
}

/** For settings with absolute paths, which every shell can still source from any folder while the kit is not moved. */
export const addRelocation = (settings: string, user: string): string => `${settings.trimEnd()}\n${relocation(user)}`;

/** Reverses `addRelocation`, so that the rest of the file can be validated. */
export const removeRelocation = (settings: string, user: string): string =>
  settings.replace(`\n${relocation(user)}`, '\n');
