# The part of installer.sh that restarts the member, and undoes a change with which it does not start.

ask_member() { host ask_member "$(value health-port)" "$1"; }

is_healthy() { ask_member /health | grep -q '^HTTP/1.. 200 '; }

has_leader() { ask_member /metrics | grep -qx 'etcd_server_has_leader 1'; }

is_running() { has "owner-state installed" && host is_listening; }

has_pending_restart() { has "restart .*" || has "upgrade unconfirmed"; }

needs_restart() { lacks_release || differs read-at-start || has_pending_restart; }

# The member's metrics show its connected peers without credentials. One that was just restarted may need a moment.
check_quorum() {
  needed=$(value peers-for-restart)
  [ "$needed" -gt 0 ] || return 0
  for _ in 1 2 3 4 5; do
    ask_member /metrics >"$files/metrics"
    if ! grep -q '^etcd_server_has_leader ' "$files/metrics"; then
      echo "warning: not verified that the cluster keeps its quorum, because the metrics of $member can't be read" >&2
      return 0
    fi
    if grep -qx 'etcd_server_is_learner 1' "$files/metrics"; then return 0; fi
    connected=$(grep -c '^etcd_network_active_peers{.*} 1$' "$files/metrics" || true)
    [ "$connected" -lt "$needed" ] || return 0
    sleep 1
  done
  # Without a leader there is no quorum to lose, and this change may be the repair.
  grep -qx 'etcd_server_has_leader 1' "$files/metrics" || return 0
  refuse "$member needs a restart, during which the cluster may lose its quorum: it is connected to $connected of the $needed peers that this needs" \
    "start the members that quorate status reports as down. To accept the outage, add --ignore-quorum"
}

# Waits up to $2 seconds until the command $1 succeeds.
await() {
  deadline=$(($(date +%s) + $2))
  until "$1"; do
    if host has_exited || [ "$(date +%s)" -ge $deadline ]; then return 1; fi
    sleep 0.5
  done
}

# Reduces lines in JSON to their level, message and error.
plain_log() {
  text='"(([^"\\]|\\.)*)"'
  sed -E -e "s/.*\"level\":\"([a-z]+)\".*\"msg\":$text.*\"error\":$text.*/\\1: \\2: \\4/" \
    -e "s/.*\"level\":\"([a-z]+)\".*\"msg\":$text.*/\\1: \\2/"
}

# Whether a first start failed because the cluster knows this member already, as after a reinstallation of its host.
has_lost_its_data() {
  [ "$(value joins)" != true ] && ! has "started before" && host log 100 | grep -q 'has already been bootstrapped'
}

give_up() {
  # A stack trace pushes the cause out of the last lines.
  host log 300 | awk '/^(panic|fatal error): /{cause = $0; at = NR} END {if (at && at <= NR - 10) print cause}' >&2
  host log 10 | plain_log | grep . >&2 || echo "the log of $member is empty. If a pod does not start, the kubelet's log says why: journalctl -u kubelet" >&2
  if has_lost_its_data; then
    host stop_and_disable
    # What this start has written belongs to the old member ID, and would keep its replacement from starting.
    has "data .*" || host archive_data
    echo "error: $member has run in this cluster before, but this host does not have its data, so it was stopped" >&2
    echo "hint: $(replacement_hint)" >&2
  elif has "upgrade unconfirmed"; then
    host roll_back
    echo "error: the member failed with the new release, and was restarted with its previous one" >&2
    [ -e "$files/release" ] || [ -z "$release" ] || echo "hint: check that the kubelet can pull the image $release" >&2
  elif host has_bad_settings; then
    host roll_back
    if await is_healthy "$(value start-seconds)"; then state="is healthy again"; else state="is not healthy yet"; fi
    echo "error: $member did not start with the new settings; its log is above. The change was rolled back, and $member $state" >&2
    echo "hint: correct the plan, and write the installers again before you change another host" >&2
  else printf 'error: %s is not healthy; its log is above\nhint: repair it before you change another host\n' "$member" >&2
  fi
  exit 1
}

# A member that was healthy has to be so again, so that the next host can follow. Others may still wait for their peers.
await_recovery() {
  if $was_healthy; then await is_healthy "$1" || return 1
  elif [ "$(value host | wc -l)" -eq 1 ] && host can_ask; then await has_leader "$1" || return 1
  fi
  if await is_healthy 5; then host await_started
  elif host has_exited; then return 1
  fi
}

restart_member() {
  if has "state activ.*"; then echo "restarting $member"; fi
  seconds=$(value start-seconds)
  {
    host restart &&
      host await_member "$seconds" &&
      host await_upgrade "$seconds" "$was_healthy" &&
      await_recovery "$seconds"
  } || give_up
}
