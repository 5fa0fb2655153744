# Takes over an etcd that others set up as a systemd unit.

# Its data folder while it is taken over. Earlier releases added lines for its unit.
taking_over=$etc/.taking-over

# While it exists, a member accepts peers whose certificates Quorate did not issue. The next start removes it.
lenient=/run/systemd/system/$unit.service.d/taking-over.conf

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

has_member() { [ -e "$etc/member.env" ] || has_lost_settings; }

# If another store runs under the member's unit name: whether it has keys. Only metrics without TLS can show that it has none.
other_store() {
  if has_member; then return 0; fi
  case $(property ActiveState "$unit") in
    active | activating | reloading) ;;
    *) [ "$(property LoadState "$unit")" != loaded ] || echo stopped; return 0 ;;
  esac
  count=$(for each in $(own_ports); do http_get "$each" /metrics; done | sed -n 's/^etcd_debugging_mvcc_keys_total //p' | sort -u)
  case $count in 0) echo empty ;; "") echo unknown ;; *) echo used ;; esac
}

# Renames the unit and its drop-ins so that systemd ignores them.
keep_foreign_unit() {
  for old in "$units/$unit.service.d" "$units/$unit.service"; do
    if [ ! -e "$old" ] || grep -qs quorate "$old" "$old/kept.conf"; then continue; fi
    kept=$old.before-quorate
    [ ! -e "$kept" ] || kept=$kept-$(date -u +%Y%m%dT%H%M%SZ)
    mv "$old" "$kept"
  done
}

has_foreign_unit() { [ -f "$units/$unit.service" ] && ! grep -q quorate "$units/$unit.service" && ! has_member; }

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
  if [ -n "$(sed 1d "$taking_over")" ]; then
    public_folder "$units/$unit.service.d"
    (umask 022; { echo "[Service]"; echo "# As before quorate deploy"; sed 1d "$taking_over"; } >"$units/$unit.service.d/kept.conf")
  fi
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
  launch restart
  rm "$taking_over"
}
