# Tests the network between this host and the other members.

# Tries a TCP connection to host $1, port $2. Without bash the result is unknown.
try_port() {
  if ! can_ask; then echo unknown; return; fi
  if said=$(timeout 5 bash -c ": <>/dev/tcp/$1/$2" 2>&1); then echo open; return; fi
  case $said in
    *"Connection refused"*) echo refused ;;
    *"not known"* | *"name resolution"* | *"No address"*) echo unresolved ;;
    *"No such file"*) echo unknown ;;
    *) echo blocked ;;
  esac
}

# Arguments: HOST PORT, for each other member.
probe_peers() {
  while [ $# -gt 0 ]; do
    echo "peer $1 $2 $(try_port "$1" "$2") $(ip -o route get "$1" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/\1/p')" &
    shift 2
  done
  wait
}
