# Finds out whose the listening ports are, and sends requests to them. `member_pids` depends on the run mode.

# Of the shells, only bash can send a request.
can_ask() { has_command bash && has_command timeout; }

# The response to a GET of the path $2 at the port $1, with its headers; nothing if there is none.
http_get() {
  # shellcheck disable=SC2016
  timeout 5 bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0"; printf "GET %s HTTP/1.0\r\n\r\n" "$1" >&3; head -c 4000000 <&3' \
    "$1" "$2" 2>/dev/null || true
}

# PORT INODE, for each listening socket.
listeners() {
  cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A" {sub(/.*:/, "", $2); print $2, $10}' |
    while read -r hex inode; do echo "$((0x$hex)) $inode"; done
}

# The ports of the processes $1. Without CAP_SYS_PTRACE, as in some containers, root can't read another user's
# descriptors; all ports count as theirs then.
ports_of() {
  pids=$1
  [ -n "$pids" ] || return 0
  descriptors=$(for pid in $pids; do ls -l "/proc/$pid/fd" 2>&1 || true; done)
  listeners | while read -r number inode; do
    case $descriptors in *"socket:[$inode]"* | *"Permission denied"*) echo "$number" ;; esac
  done
}

own_ports() { ports_of "$(member_pids)"; }

# At any port: without a quorum, the included store listens only for its peers.
is_listening() { [ -n "$(own_ports)" ]; }

# A socket has to exist before and after the member's are listed, because the member may start or exit meanwhile.
other_ports() {
  before=$(listeners)
  own=$(own_ports)
  listeners | grep -xF "${before:-none}" | cut -d ' ' -f 1 | grep -vxF "${own:-none}" || true
}
