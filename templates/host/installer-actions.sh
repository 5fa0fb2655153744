# The actions that only an installer requests. It has no client certificate, so it watches the member's process.
. ./mounts.sh

owns_port() { own_ports | grep -qx "$1"; }

# Like http_get, unless another program has that port.
ask_member() { if owns_port "$1"; then http_get "$@"; fi; }

# Fails unless the member listens and has data within $1 seconds.
await_member() {
  deadline=$(($(date +%s) + $1))
  until is_listening && has_raft_log; do
    if keeps_exiting || [ "$(date +%s)" -ge $deadline ]; then return 1; fi
    sleep 0.5
  done
}

# $1 is true if the member was healthy before. Otherwise it may lack a quorum, and then listen only for its peers.
is_up() { if "$1"; then owns_port "$port"; else is_listening; fi; }

# After an upgrade: fails unless the member is up for 5 s in a row within $1 seconds. $2 is for is_up.
await_upgrade() {
  is_upgrading || return 0
  stable=0
  for _ in $(seq "$1"); do
    if is_up "$2"; then stable=$((stable + 1)); else stable=0; fi
    [ $stable -lt 5 ] || return 0
    if keeps_exiting; then break; fi
    sleep 1
  done
  return 1
}

is_portal_active() { systemctl is-active --quiet "$prefix-portal"; }

run_action() {
  case $action in
    inspect) lock; inspect; unmounted_fact ;;
    inspect_without_lock) inspect; unmounted_fact ;;
    probe_without_writing | has_exited | can_ask | is_listening | is_portal_active) "$action" ;;
    ask_member | await_member | await_upgrade) "$action" "$@" ;;
    stop_and_disable | discard_release) lock; "$action" "$@" ;;
    *) run_shared_action "$@" ;;
  esac
}
