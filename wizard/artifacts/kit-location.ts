// The lines with which a NAME.env from the portal's page found its folder up to release 0.5.0.

// Only bash and zsh have `declare`, and know which file they are sourcing. `eval` hides their syntax from fish.
const lookup = `export QUORATE_KIT="$PWD"
! command -v declare >/dev/null || eval 'QUORATE_KIT=$(CDPATH= cd -- "$(dirname -- "\${BASH_SOURCE:-$0}")" >/dev/null && test -f ca.crt && pwd) || QUORATE_KIT=$PWD'
`;
export const kitCheck = `test -f "$ETCDCTL_CERT" || echo "$ETCDCTL_CERT does not exist: change to the folder of the kit, and source this file again" >&2
`;

/** Removes them, so that the rest of the file can be validated. Removes whole lines only. */
export function removeKitLookup(settings: string): string {
  const added = `${lookup}${kitCheck}`.trimEnd().split('\n');
  const others = settings.split('\n').filter((line) => !added.includes(line));
  return others.join('\n').replaceAll('="$QUORATE_KIT"/', '="$PWD"/');
}
