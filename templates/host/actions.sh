# Installs releases and files, and runs the actions that both an installer and `quorate deploy` request.

# Exists from the first installation until the member has data: until then, an empty data folder is no loss.
unstarted=$etc/.unstarted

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

# Prints a line if etcd's last Raft snapshot has keys, users or roles of the v2 API. The snapshot contains that store as JSON.
v2_keys() {
  last=$(find "$data/member/snap" -name '*.snap' 2>/dev/null | sort | tail -n 1)
  if [ -n "$last" ] && grep -qE '"Path":"/(1|2/[a-z]+)/[^_]' "$last"; then echo "$last"; fi
}

# The last $1 lines that the member has printed, and those of the file in its setting log-outputs. A panic is never in that file.
log() {
  process_log "${1:-10}"
  output=$(installed_settings | sed -n 's/^ETCD_LOG_OUTPUTS=//p' | tr -d '"' | tr ',' '\n' | grep '^/var/log/' | head -n 1)
  if [ -f "$output" ] && [ ! -L "$output" ]; then
    echo "==> $output <=="
    tail -n "${1:-10}" "$output"
  fi
}

run_shared_action() {
  case $action in
    log | v2_keys | first_start | probe_host | test_release | await_started | await_portal | has_bad_settings) "$action" "$@" ;;
    # These take the lock once their input is complete.
    record | upload_release | upload_tools | upload_files | use_first_data) "$action" "$@" ;;
    switch_release | roll_back | confirm | archive_data | remove | remove_data) lock; "$action" "$@" ;;
    start_portal | remove_portal | remove_upkeep | join_at_first_start) lock; "$action" ;;
    start | restart) lock; link_data; start "$action"; rm -f "$due" "$left" "$left".* ;;
    *) fail "unknown action: $action" ;;
  esac
}
