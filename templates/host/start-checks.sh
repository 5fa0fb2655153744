#!/bin/sh
# The checks that the member's unit runs before and after it starts the member. They change nothing.
# Written by Quorate, and replaced by updates.
set -eu

# require-data LINK
# Fails if the member has had data that is missing now. LINK points to the data, and is created after the first start.
require_data() {
  if [ -L "$1" ] && [ ! -e "$1" ]; then
    echo "error: the data of this member is missing: the target of $1 does not exist. Mount its disk, or run quorate recover"
    exit 1
  fi
}

# wait-until-listening CLIENT-PORT [--peer-port PORT]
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
  wait-until-listening) shift; wait_until_listening "$@" ;;
  *) echo "usage: sh $0 require-data LINK | wait-until-listening CLIENT-PORT [--peer-port PORT]" >&2; exit 2 ;;
esac
