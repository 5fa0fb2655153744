# The services beside the member: the portal, the upkeep timer, and the release of Quorate that runs them beside etcd.

# The release is on standard input; $1 is its SHA-256, and $2 its folder.
upload_tools() {
  receive "$1" /var/tmp
  store_release "$received" "$2"
  test_release "$2" quorate
  # A folder of that name is from an installation by hand.
  [ -L "$tools/current" ] || rm -rf "$tools/current"
  ln -sfn "$2" "$tools/current"
  public_folder "$bin"
  # A link in PATH would hide a Quorate that is installed on this host.
  [ -e "$bin/quorate" ] || { [ -z "$suffix" ] && has_command quorate; } || ln -sf "$tools/current/bin/quorate" "$bin/quorate"
  systemctl try-restart "$portal" 2>/dev/null || true
  for home in "$tools"/*-????????; do [ "$home" = "$2" ] || rm -rf "$home"; done
}

remove_tools() {
  case $(readlink "$bin/quorate" || true) in "$tools"/*) rm "$bin/quorate" ;; esac
  rm -rf "$tools"
}

start_portal() {
  systemctl reset-failed "$portal" 2>/dev/null || true
  systemctl enable --quiet --now "$portal"
}

await_portal() {
  deadline=$(($(date +%s) + 40))
  while [ "$(date +%s)" -lt $deadline ] && [ "$(property NRestarts "$portal")" -lt 3 ]; do
    [ -z "$(ports_of "$(unit_pids "$portal")")" ] || return 0
    sleep 0.5
  done
  journalctl --unit="$portal" --lines=10 --no-pager --output=cat >&2 || true
  for path in $(property DropInPaths "$portal"); do
    if grep -qx ' *LoadCredential *= *' "$path"; then
      fail "the portal does not start, because $path empties its LoadCredential=. To exempt it, create the empty file $units/$portal.service.d/${path##*/}, and run systemctl daemon-reload"
    fi
  done
  fail "the portal does not start; systemctl status $portal shows its log and its drop-ins"
}

remove_portal() {
  systemctl disable --quiet --now "$portal" 2>/dev/null || true
  rm -rf "$units/$portal.service" "$etc/portal" "/opt/${portal:?}"
  systemctl daemon-reload
}

# Its backups stay.
remove_upkeep() {
  for job in "$upkeep" "$upkeep-access"; do
    systemctl disable --quiet --now "$job.timer" 2>/dev/null || true
    systemctl stop "$job.service" 2>/dev/null || true
    rm -f "$units/$job".*
  done
  rm -rf "$etc/upkeep.json" "$etc/admin.crt" "$etc/admin.key" "/var/lib/${upkeep:?}"
  rm -f "/var/lib/prometheus/node-exporter/$prefix-host.prom"
  systemctl daemon-reload
}
