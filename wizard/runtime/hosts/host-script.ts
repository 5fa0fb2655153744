// What runs on a host, as root, for `quorate deploy`: one POSIX shell script with a function for each thing to do there.

import type { RunMode } from '../../plan/plan.js';
import { ownerScript } from './owner-script.js';
import { podScript } from './pod-script.js';
import { unitScript } from './unit-script.js';

/**
 * Arguments: the engine's name on hosts, its data folder, the member's name and client port, what to do, and what that takes. Each function
 * can be repeated after any interruption. Installers pass it as an argument, so it has no secrets.
 */
const common = String.raw`
set -eu
umask 077
# The PATH of sudo may lack /usr/local/bin.
PATH=/usr/local/sbin:/usr/local/bin:$PATH:/usr/sbin:/usr/bin:/sbin:/bin
unit=$1 data=$2 name=$3 port=$4 what=$5
shift 5
due=/run/quorate-deploy/restart
# The settings of a member that was removed while its data was kept: it can be deployed again.
left=$data/.removed
# Exists from the first installation until the member has data: until then, an empty data folder is no loss.
unstarted=/etc/quorate/.unstarted

fail() { echo "$1" >&2; exit 1; }

# Creates the folders that are missing, and leaves the modes of existing ones.
public_folder() { (umask 022; mkdir -p "$@"); }

require_restart() { public_folder "$(dirname "$due")"; : >"$due"; }

# What an interrupted deploy began here goes on without it. The next one waits for its end. Only root can open the lock.
lock() {
  command -v flock >/dev/null || fail "flock is not installed: it is in the package util-linux"
  exec 9>/run/quorate-deploy.lock
  flock -w 50 9 || fail "another quorate deploy is still at work on this host"
}

# Reads standard input into a file in folder $2, and checks that it came whole: SHA-256 $1. Locks only then: a lost connection may never end.
receive() {
  received=$(mktemp "$2/.quorate-XXXXXX")
  trap "rm -f $received" EXIT
  cat >"$received"
  [ "$(sha256sum <"$received")" = "$1  -" ] || fail "the copy is incomplete"
  lock
}

# What is in the data folder, besides what was moved aside there, and what the etcd of Debian made before.
used() { ls -A "$data" 2>/dev/null | grep -vxE "retired-.*|restored|lost.found|default|[.]removed.*" || true; }

# The same, with what was moved aside.
stored() { ls -A "$data" 2>/dev/null | grep -vxE "lost.found|default|[.]removed.*" || true; }

listens() {
  cat /proc/net/tcp /proc/net/tcp6 2>/dev/null |
    awk "\$4 == \"0A\" && \$2 ~ /:$(printf %04X "$port")\$/ {found = 1} END {exit !found}"
}

existing() { folder=$1; while [ ! -d "$folder" ]; do folder=$(dirname "$folder"); done; echo "$folder"; }

# The mean time of a write that waits for the disk, in microseconds.
sync_time() {
  probe=$(mktemp "$1/.quorate-XXXXXX")
  begin=$(date +%s%N)
  dd if=/dev/zero of="$probe" bs=4k count=32 oflag=dsync 2>/dev/null || { rm -f "$probe"; return 0; }
  end=$(date +%s%N)
  rm -f "$probe"
  echo $(((end - begin) / 32000))
}

look() {
  place=$(existing "$data")
  echo "clock $(date +%s%3N)"
  echo "architecture $(uname -m)"
  echo "free $(df -Pk "$place" | awk "NR == 2 {print \$4}")"
  echo "sync $(sync_time "$place")"
  used | sed "s/^/data /"
  [ ! -e "$due" ] || echo "restart due"
  awk "\$4 == \"0A\" {print \"port\", \$2}" /proc/net/tcp /proc/net/tcp6 2>/dev/null || true
  for folder in /etc/quorate /etc/quorate-crl; do
    [ ! -d "$folder" ] || find "$folder" -type f -exec sha256sum {} + | sed "s/^/file /"
  done
  # The settings of a member that is there come last, and count.
  [ ! -r "$left" ] || sed "s/^/setting /" "$left"
  facts
  process
  identify
  [ -e $unstarted ] || ! is_enabled || echo "started before"
  [ ! -d "$previous" ] || echo "upgrade unconfirmed"
}

# Installs the files of the tar archive $1, with the tar options that follow. Unpacking into / would change the modes of /etc and other
# shared folders, and leave files missing for a moment. So all files are first copied beside their targets, and then renamed.
install_tree() {
  tree=$(mktemp -d /run/.quorate-XXXXXX)
  trap "rm -rf $1 $tree" EXIT
  tar -C "$tree" --no-same-owner -xpf "$@"
  mkdir -p -m 700 /etc/quorate
  (cd "$tree" && find etc -type d) | while read -r folder; do
    public_folder "/$folder"
    case $folder in etc/quorate*) chmod --reference="$tree/$folder" "/$folder" ;; esac
  done
  paths=$(cd "$tree" && find etc -type f | sort)
  echo "$paths" | while read -r path; do
    cp --preserve=mode "$tree/$path" "$(staged "$path")"
    sync "$(staged "$path")"
  done
  echo "$paths" | while read -r path; do mv -fT "$(staged "$path")" "/$path"; done
}

staged() { echo "/${'$'}{1%/*}/.${'$'}{1##*/}.new"; }

# Stores the release on standard input, whose SHA-256 is $1, as $2. The member keeps its own until "link".
program() {
  receive "$1" /var/tmp
  install_program "$received" "$2"
}

# Installs the files in the tar archive on standard input, whose SHA-256 is $1. With $2 = restart, the member needs a restart for them.
place() {
  receive "$1" /run
  [ "$2" != restart ] || require_restart
  if [ ! -e /etc/quorate/ca.crt ]; then mkdir -p -m 700 /etc/quorate; : >$unstarted; fi
  install_files "$received"
}

# The member is healthy: its previous release is no longer needed for a rollback.
confirm() {
  rm -rf "$previous"
  [ -z "$(used)" ] || rm -f $unstarted
}

# For installers, which can't ask the cluster whether the member has started.
await_data() {
  for _ in $(seq 20); do
    [ -z "$(used)" ] || return 0
    sleep 0.5
  done
}

# For installers. After an upgrade: fails unless the member listens for 5 s in a row within $1 seconds.
await_upgrade() {
  [ -d "$previous" ] || return 0
  stable=0
  for _ in $(seq "$1"); do
    if listens; then stable=$((stable + 1)); else stable=0; fi
    [ $stable -lt 5 ] || return 0
    ! process | grep -qE "^crashes ([3-9]|..)" || break
    sleep 1
  done
  log >&2
  return 1
}

retire() { stop; archive; }

# Moves the data aside. It stays in the same folder, which may be a disk of its own.
archive() {
  old=$data/retired-$(date -u +%Y%m%dT%H%M%SZ)
  mkdir "$old"
  for entry in "$data"/*; do
    case $(basename "$entry") in retired-* | restored | lost+found) ;; *) mv "$entry" "$old/" ;; esac
  done
}

# Unpacks restored data, which comes on standard input, beside the data in use.
receive_data() {
  mkdir -p -m 700 "$data"
  (lock; rm -rf "$data/restored")
  mkdir "$data/restored"
  tar -xzf - -C "$data/restored" --no-same-owner
}

# Puts restored data in place of the present one.
use_data() {
  retire
  mv "$data"/restored/* "$data/"
  rmdir "$data/restored"
  give_data
}

# Removes all that was placed here but the data. What identifies its owner stays with the data.
remove() {
  # First of all: when this is repeated, the settings may be gone. A member that is starting has no data yet.
  mkdir -p -m 700 "$data"
  if [ -n "$(installed_settings)" ]; then
    keep /etc/quorate/ca.crt "$left.ca"
    keep "$(installed_crl)" "$left.crl"
    keep $record "$left.record"
    installed_settings >"$left.new"
    mv "$left.new" "$left"
  fi
  uninstall
  [ -n "$(stored)" ] || { rm -f "$left" "$left".*; rmdir "$data" 2>/dev/null || true; }
  # In one step: a part of the files would not say whose they are.
  rm -rf /etc/.quorate-removed
  [ ! -d /etc/quorate ] || mv /etc/quorate /etc/.quorate-removed 2>/dev/null || rm -rf /etc/quorate
  rm -rf /etc/.quorate-removed /etc/quorate-crl /run/quorate /run/quorate-deploy
}

keep() { [ ! -e "$1" ] || { cp "$1" "$left.new"; mv "$left.new" "$2"; }; }

# Only data that "remove" has marked as the member's. Not a disk that is mounted there, nor the data of the etcd of Debian.
remove_data() {
  rm -rf /var/lib/private/quorate-portal /var/lib/quorate-portal
  [ -e "$left" ] || return 0
  find "$data" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name default ! -name ".removed*" -exec rm -rf {} +
  rm -f "$left" "$left".*
  rmdir "$data" 2>/dev/null || true
}
`;

const choice = `
case $what in
  log | used | identify | process | record | program | try_program | await_upgrade | await_data | place | take_over | receive_data) "$what" "$@" ;;
  look | found | link | roll_back | confirm | stop | retire | use_data | remove | remove_data) lock; "$what" "$@" ;;
  archive) lock; archive ;;
  start | restart) lock; start "$what"; rm -f "$due" "$left" "$left".* ;;
  *) fail "unknown: $what" ;;
esac
`;

export const hostScript = (run: RunMode): string =>
  common + ownerScript + (run === 'static-pod' ? podScript : unitScript) + choice;
