# What `quorate deploy` runs as root on a host, for all run modes. POSIX sh, with options that GNU and BusyBox both have.
# Arguments: COMMAND SUFFIX DATA MEMBER CLIENT-PORT ACTION [ARGUMENT...]. SUFFIX is empty, or -INSTANCE.
# Every action can be repeated after an interruption.
set -eu
umask 077
# The PATH of sudo may lack /usr/local/bin.
export PATH="/usr/local/sbin:/usr/local/bin:${PATH:-/usr/bin}:/usr/sbin:/usr/bin:/sbin:/bin" LC_ALL=C
command=$1 suffix=$2 data=$3 port=$5 action=$6
shift 6
# shellcheck disable=SC2034 # kubeadm.sh has no unit.
unit=$command$suffix
prefix=quorate$suffix
etc=/etc/$prefix
# Lists the scopes of the changes for which the member has not been restarted yet. Earlier releases left it empty.
due=/run/$prefix-deploy/restart
# The settings of a member that was removed while its data was kept: it can be deployed again.
left=$data/.removed
# Exists from the first installation until the member has data: until then, an empty data folder is no loss.
unstarted=$etc/.unstarted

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
  if [ -e "$due" ] && [ ! -s "$due" ]; then echo settings >"$due"; fi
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

# Installs the files of the tar archive $1, and leaves their paths in $paths. Unpacking into / would change the modes of /etc and other
# shared folders, and leave files missing for a moment. So all files are first copied beside their targets, and then renamed.
install_tree() {
  tree=$(mktemp -d /run/.quorate-XXXXXX)
  trap 'rm -rf "${received:-}" "$tree"' EXIT
  tar -xpof "$1" -C "$tree"
  private_folder "$etc"
  paths=$(cd "$tree" && find . -type f | cut -c 2- | sort)
  for path in $paths; do
    case $path in "$etc"/*) mkdir -p "${path%/*}" ;; *) public_folder "${path%/*}" ;; esac
    cp -p "$tree$path" "$(staged "$path")"
    touch "$(staged "$path")"
    sync "$(staged "$path")"
  done
  for path in $paths; do mv -f "$(staged "$path")" "$path"; done
}

staged() { echo "${1%/*}/.${1##*/}.new"; }

listening_sockets() { cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A" {print $2}'; }

listens() { listening_sockets | grep -q ":$(printf %04X "$port")\$"; }

# Stores the release on standard input, whose SHA-256 is $1, as $2. The member keeps its own until "switch_release".
upload_release() {
  receive "$1" /var/tmp
  store_release "$received" "$2"
}

# Installs the files in the tar archive on standard input, whose SHA-256 is $1. The member needs a restart for the scopes that follow.
upload_files() {
  receive "$1" /run
  shift
  case " $* " in *" settings "*) save_settings ;; esac
  for scope in "$@"; do require_restart "$scope"; done
  if [ ! -e "$etc/ca.crt" ]; then private_folder "$etc"; : >"$unstarted"; fi
  install_files "$received"
}

# For installers, which can't ask the cluster: fails unless the member listens and has data within $1 seconds.
await_member() {
  deadline=$(($(date +%s) + $1))
  until is_listening && has_raft_log; do
    if keeps_exiting || [ "$(date +%s)" -ge $deadline ]; then return 1; fi
    sleep 0.5
  done
}

keeps_exiting() { process | grep -qE '^(crashes ([3-9]|..)|unit-state failed)'; }

# For installers. After an upgrade: fails unless the member listens for 5 s in a row within $1 seconds.
await_upgrade() {
  is_upgrading || return 0
  stable=0
  for _ in $(seq "$1"); do
    if owns_port "$port"; then stable=$((stable + 1)); else stable=0; fi
    [ $stable -lt 5 ] || return 0
    if keeps_exiting; then break; fi
    sleep 1
  done
  return 1
}

run_action() {
  case $action in
    log | identify | process | listens | probe_host | probe_peers | test_release | await_upgrade | await_member) "$action" "$@" ;;
    inspect_without_lock) inspect ;;
    probe_without_writing | await_started | await_portal | has_exited | has_bad_settings | lost_data | package_facts) "$action" ;;
    lease | end_lease | copy_header | free_kilobytes | list_backups | send_backup) "$action" "$@" ;;
    foreign_process | foreign_unit | foreign_file | can_ask | ask_member | is_listening) "$action" "$@" ;;
    # These take the lock once their input is complete.
    record | upload_release | upload_tools | upload_files | take_over | receive_data | store_copy) "$action" "$@" ;;
    inspect | set_new_cluster | set_initial_cluster | switch_release | roll_back | confirm | stop) lock; "$action" "$@" ;;
    start_portal | remove_portal | remove_upkeep | remove_tools) lock; "$action" ;;
    retire_data | retire_member | archive_data | use_data | send_data | patch_log | start_alone | remove | remove_data) lock; "$action" "$@" ;;
    start | restart) lock; link_data; start "$action"; rm -f "$due" "$left" "$left".* ;;
    *) fail "unknown action: $action" ;;
  esac
}
