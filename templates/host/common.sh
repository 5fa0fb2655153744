# The start of each script that inspects and changes a host as root. POSIX sh, with options that GNU and BusyBox share.
# Arguments: COMMAND SUFFIX DATA MEMBER CLIENT-PORT ACTION [ARGUMENT...]. SUFFIX is empty, or -INSTANCE.
# COMMAND is etcd or quorate, or the path of an etcd that the host already has.
# Every action can be repeated after an interruption.
set -eu
umask 077
# The PATH of sudo may lack /usr/local/bin.
export PATH="/usr/local/sbin:/usr/local/bin:${PATH:-/usr/bin}:/usr/sbin:/usr/bin:/sbin:/bin" LC_ALL=C
# shellcheck disable=SC2034 # Not every script uses the port.
command=$1 suffix=$2 data=$3 port=$5 action=$6
shift 6
# shellcheck disable=SC2034 # Only members that systemd runs have such a path.
case $command in /*) etcd_path=$command command=etcd ;; *) etcd_path= ;; esac
# shellcheck disable=SC2034 # kubeadm.sh has no unit.
unit=$command$suffix
prefix=quorate$suffix
etc=/etc/$prefix
# Lists the scopes of the changes for which the member has not been restarted yet.
due=/run/$prefix-deploy/restart

fail() { echo "$1" >&2; exit 1; }

has_command() { command -v "$1" >/dev/null 2>&1; }

# Creates the folders that are missing, and leaves the modes of existing ones.
public_folder() { (umask 022; mkdir -p "$@"); }

private_folder() { public_folder "$(dirname "$1")"; mkdir -p "$1"; }

# The folder itself, or the nearest one above it that exists.
nearest_folder() { folder=$1; while [ ! -d "$folder" ]; do folder=$(dirname "$folder"); done; echo "$folder"; }

one_line_base64() { base64 <"$1" | tr -d '\n'; }

require_restart() {
  public_folder "$(dirname "$due")"
  echo "$1" >>"$due"
}

# An action that an interrupted deploy began continues without it; the next one waits for it. Only root can open the lock.
lock() {
  has_command flock || fail "flock is not installed: it is in the package util-linux"
  exec 9>"/run/$prefix-deploy.lock"
  for _ in $(seq 250); do
    if flock -n 9; then return 0; fi
    sleep 0.2
  done
  fail "another quorate deploy is still at work on this host"
}

# Reads standard input into a file in folder $2, and checks its SHA-256 $1. Locks only then: a lost connection may never end.
receive() {
  received=$(mktemp "$2/.quorate-XXXXXX")
  trap 'rm -f "$received"' EXIT
  cat >"$received"
  [ "$(sha256sum <"$received")" = "$1  -" ] || fail "the copy is incomplete"
  lock
}

listening_sockets() { cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A" {print $2}'; }
