#!/bin/sh
# The checks that the member's unit runs before and after it starts the member. They write only the link to its data.
# Written by Quorate, and replaced by updates.
set -eu

etc=${0%/*}

# Links to the member's Raft log, and fails if it has none. Where an installer or deploy has left its record, that maintains the link.
link_data() {
  if [ -e "$etc/deployment" ] || [ -z "${ETCD_DATA_DIR:-}" ]; then return 0; fi
  for log in "$ETCD_DATA_DIR/member/wal" "$ETCD_DATA_DIR/log"; do
    [ -d "$log" ] || continue
    # A read-only /etc must not stop the member.
    [ "$(readlink "$etc/.data")" = "$log" ] || { ln -sfnT "$log" "$etc/.data" && sync "$etc"; } || true
    return 0
  done
  return 1
}

# link-data
# etcd listens before it creates its log, so this waits for up to 15 s.
await_data() {
  deadline=$(($(seconds_since_boot) + 15))
  until link_data || [ ! -d "/proc/${MAINPID:-none}" ] || [ "$(seconds_since_boot)" -ge $deadline ]; do sleep 0.2; done
}

# require-data LINK
# Fails if the member has had data that is missing now. LINK points to the data, and is created after the first start.
require_data() {
  link_data || true
  if [ -L "$1" ] && [ ! -e "$1" ]; then
    echo "error: the data of this member is missing: the target of $1 does not exist. Mount its disk, or run quorate recover"
    [ -e "$etc/deployment" ] || echo "hint: if the member is being replaced, delete $1"
    exit 1
  fi
  if [ -e "$etc/needs-installer" ] && [ "${ETCD_INITIAL_CLUSTER_STATE:-new}" = new ] && [ ! -d "$ETCD_DATA_DIR/member/wal" ]; then
    echo "error: etcd would start a new cluster without auth; $etc/needs-installer says what to do"
    exit 1
  fi
}

# wait-until-listening CLIENT-PORT [--peer-port PORT]
# Ends with link-data.
# --peer-port is for a member that opens its client port only with a quorum. Its peers may not be started yet, so it gets
# only 5 s more once it listens for them. The total is below systemd's default TimeoutStartSec of 90 s.
wait_until_listening() {
  if [ "${2:-}" = --peer-port ] && has_peers; then
    wait_for_port "$3" 60
    wait_for_port "$1" 5
  else
    wait_for_port "$1" 60
  fi
}

has_peers() { echo "${ETCD_INITIAL_CLUSTER:-}" | grep -q ,; }

# Fails after $2 seconds, or when the member has exited. systemd sets MAINPID.
wait_for_port() {
  deadline=$(($(seconds_since_boot) + $2))
  until is_listening "$1"; do
    [ -d "/proc/${MAINPID:-none}" ] || exit 1
    [ "$(seconds_since_boot)" -lt $deadline ] || exit 1
    sleep 0.2
  done
}

seconds_since_boot() { cut -d . -f 1 /proc/uptime; }

# Like "ss -ltn", which not every host has. The kernel lists ports in hexadecimal, and 0A is the state LISTEN.
is_listening() { grep -qs ":$(printf %04X "$1") 0*:0000 0A" /proc/self/net/tcp /proc/self/net/tcp6; }

case ${1:-} in
  require-data) require_data "$2" ;;
  link-data) await_data ;;
  # A member that still waits for its peers has data too.
  wait-until-listening) shift; trap await_data EXIT; wait_until_listening "$@" ;;
  *) echo "usage: sh $0 require-data LINK | link-data | wait-until-listening CLIENT-PORT [--peer-port PORT]" >&2; exit 2 ;;
esac
