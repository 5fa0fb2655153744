# Takes over an etcd that others set up as a systemd unit.

# Its data folder while it is taken over.
taking_over=$etc/.taking-over

open_files() { for descriptor in "/proc/$(main_pid)/fd/"*; do readlink "$descriptor" 2>/dev/null || true; done; }

# The data folder of such an etcd: where its process has its database open.
foreign_data() {
  if [ -r "$taking_over" ]; then head -n 1 "$taking_over"; return; fi
  if has_member; then return 0; fi
  open_files | sed -n 's,/member/snap/db$,,p' | head -n 1
}

foreign_facts() {
  from=$(foreign_data)
  [ -n "$from" ] || return 0
  echo "foreign $from"
  [ "$(stat -c %d "$from")" = "$(stat -c %d "$(nearest_folder "$data")")" ] || echo "foreign-disk other"
  [ ! -e "$taking_over" ] || return 0
  # Where --wal-dir put it, it would stay behind.
  if open_files | grep '[.]wal$' | grep -qvF "$from/member/wal/"; then echo "foreign-log elsewhere"; fi
  echo "foreign-version $(version_of "/proc/$(main_pid)/exe")"
}

foreign_process() {
  echo "arguments $(one_line_base64 "/proc/$(main_pid)/cmdline")"
  echo "environment $(one_line_base64 "/proc/$(main_pid)/environ")"
}

# The unit with its drop-ins.
foreign_unit() {
  fragment=$(systemctl show --value --property=FragmentPath "$unit")
  grep -qsF '[Service]' "$fragment" || fail "${fragment:-its file} is missing, or has no [Service] section"
  for each in "$fragment" $(systemctl show --value --property=DropInPaths "$unit"); do
    cat "$each"
    echo
  done
}

# File $1 as that etcd sees it, in base64.
foreign_file() {
  case $1 in /*) path=/proc/$(main_pid)/root$1 ;; *) path=/proc/$(main_pid)/cwd/$1 ;; esac
  [ -f "$path" ] || fail "there is no such file"
  base64 <"$path"
}

# Starts the member with the data of the etcd that runs there. Its files come on standard input, SHA-256 $1.
take_over() {
  receive "$1" /run
  from=$(foreign_data)
  [ -n "$from" ] || fail "no etcd runs there that could be taken over"
  private_folder "$etc"
  private_folder "$data"
  # Its process can only be asked now.
  if [ ! -e "$taking_over" ]; then
    echo "$from" >"$taking_over.new"
    sync "$taking_over.new"
    mv "$taking_over.new" "$taking_over"
  fi
  keep_foreign_unit
  install_files "$received"
  stop
  if [ "$(stat -c %d:%i "$from/")" != "$(stat -c %d:%i "$data/")" ] && [ -d "$from/member" ]; then
    if [ -e "$data/member" ]; then
      old=$data/retired-$(date -u +%Y%m%dT%H%M%SZ)
      mkdir "$old"
      mv "$data/member" "$old/"
    fi
    mv "$from/member" "$data/member"
  fi
  own_data
  public_folder "$(dirname "$lenient")"
  printf '[Service]\nUnsetEnvironment=ETCD_PEER_CERT_ALLOWED_HOSTNAME\n' >"$lenient"
  systemctl daemon-reload
  require_restart settings
  launch
  rm "$taking_over"
}
