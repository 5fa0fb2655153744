// A browser can't know where its kit will be unpacked, so that kit's NAME.env finds its own folder. This module also
// runs in the browser.

// Only bash and zsh have `declare`, and know which file they are sourcing. `eval` hides their syntax from fish.
const lookup = `export QUORATE_KIT="$PWD"
! command -v declare >/dev/null || eval 'QUORATE_KIT=$(CDPATH= cd -- "$(dirname -- "\${BASH_SOURCE:-$0}")" >/dev/null && test -f ca.crt && pwd) || QUORATE_KIT=$PWD'
`;
export const kitCheck = `test -f "$ETCDCTL_CERT" || echo "$ETCDCTL_CERT does not exist: change to the folder of the kit, and source this file again" >&2
`;

/**
 * Makes paths relative to the file instead of the working directory. Other shells than bash and zsh report a wrong
 * folder.
 */
export const addKitLookup = (settings: string): string =>
  settings.replaceAll('="$PWD"/', '="$QUORATE_KIT"/').replace(/^(?=export )/m, () => lookup) + kitCheck;

/** Reverses `addKitLookup`, so that the rest of the file can be validated. Removes whole lines only. */
export function removeKitLookup(settings: string): string {
  const added = `${lookup}${kitCheck}`.trimEnd().split('\n');
  const others = settings.split('\n').filter((line) => !added.includes(line));
  return others.join('\n').replaceAll('="$QUORATE_KIT"/', '="$PWD"/');
}
