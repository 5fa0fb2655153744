// What runs on a host, as root, for `quorate deploy`: one POSIX shell script with a function for each thing to do there.

import type { RunMode } from '../plan/plan.js';
import { podScript } from './pod-script.js';
import { unitScript } from './unit-script.js';

/**
 * Arguments: the engine's name on hosts, its data folder, the member's name and client port, what to do, and what that takes. Each function
 * can be repeated after any interruption. It is sent as one word of a command line, so it has no single quotes and no secrets.
 */
const common = String.raw`
set -eu
umask 077
unit=$1 data=$2 name=$3 port=$4 what=$5
shift 5
due=/run/quorate-deploy/restart
# The settings of a member that was removed while its data was kept: it can be deployed again.
left=$data/.removed

fail() { echo "$1" >&2; exit 1; }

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
}

# Installs the program on standard input, whose SHA-256 is $1, as $2.
program() {
  receive "$1" /var/tmp
  install_program "$received" "$2"
}

# Installs the files in the tar archive on standard input, whose SHA-256 is $1. With $2 = restart, the member needs a restart for them.
place() {
  receive "$1" /run
  if [ "$2" = restart ]; then mkdir -p "$(dirname "$due")"; : >"$due"; fi
  install_files "$received"
}

# Stops the member, and moves its data aside. It stays in the same folder, which may be a disk of its own.
retire() {
  stop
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

# Removes all that was placed here but the data.
remove() {
  # First of all: when this is repeated, the settings may be gone. A member that is starting has no data yet.
  mkdir -p -m 700 "$data"
  facts | sed -n "s/^setting //p" >"$left.new"
  if [ -s "$left.new" ]; then mv "$left.new" "$left"; else rm -f "$left.new"; fi
  uninstall
  [ -n "$(used)" ] || { rm -f "$left"; rmdir "$data" 2>/dev/null || true; }
  rm -rf /etc/quorate /etc/quorate-crl /run/quorate /run/quorate-deploy
}

# Not a disk that is mounted there, nor the data of the etcd of Debian.
remove_data() {
  [ ! -d "$data" ] || find "$data" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name default -exec rm -rf {} +
  rmdir "$data" 2>/dev/null || true
}
`;

const choice = `
case $what in
  log | used | program | place | take_over | receive_data) "$what" "$@" ;;
  look | found | link | stop | retire | use_data | remove | remove_data) lock; "$what" "$@" ;;
  start | restart) lock; start "$what"; rm -f "$due" "$left" ;;
  *) fail "unknown: $what" ;;
esac
`;

export const hostScript = (run: RunMode): string => common + (run === 'static-pod' ? podScript : unitScript) + choice;
