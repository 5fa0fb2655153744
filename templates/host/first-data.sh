# The data on which a member of a new etcd cluster starts, with its users and roles. wizard/runtime/first-data.ts creates it.

# Prints the response of the peer URL $2 to a GET of /members, with its headers. $1 is the folder with the peer certificate.
# Fails if nothing responds there. The peer's own certificate is not verified: the response can only keep this host from using
# the first data.
ask_peer() {
  if has_command curl; then
    said=$(curl -q -sik --noproxy '*' --max-time 5 --cert "$1/peer.crt" --key "$1/peer.key" "$2/members") ||
      case $? in 6 | 7 | 28) return 1 ;; esac
  else
    said=$(printf 'GET /members HTTP/1.0\r\n\r\n' |
      timeout 5 openssl s_client -quiet -connect "${2#https://}" -cert "$1/peer.crt" -cert_chain "$1/peer.crt" -key "$1/peer.key" 2>&1) ||
      case "$? $said" in 124* | 143* | *connect:errno*) return 1 ;; esac
  fi
  echo "$said" | tr -d '\r'
}

# What the response on standard input says about this member. $1 is the cluster ID of its first data, and $2 its member ID.
judge_peer() {
  response=$(cat)
  if ! echo "$response" | grep -qi '^x-etcd-cluster-id: '; then echo rejected
  elif echo "$response" | grep -qF "\"name\":\"$member\",\"clientURLs\":[\""; then echo lost
  elif echo "$response" | grep -qix "x-etcd-cluster-id: $1" && echo "$response" | grep -qF "\"id\":$2,"; then echo found
  else echo join
  fi
}

# etcd checks whether a member has run before only if it starts without data, so this asks the peers as etcd would.
# Arguments: the folder with the peer certificate, the cluster ID, the member ID, and the peers' URLs. Prints one of:
#   lost URL      the member has run in that peer's cluster, and could vote twice if it started again
#   rejected URL  that peer does not accept the member's certificate
#   join URL      that peer began with other data, so the member has to get its data from there
#   found         the member starts on the first data
#   unasked       this host has no program to ask with
first_start() {
  certificates=$1 cluster_id=$2 member_id=$3
  shift 3
  if [ $# -gt 0 ] && ! has_command curl && ! { has_command openssl && has_command timeout; }; then echo unasked; return; fi
  verdicts=$(for url in "$@"; do
    # A peer that is being stopped also closes the connection.
    for _ in 1 2 3; do
      if response=$(ask_peer "$certificates" "$url"); then verdict=$(echo "$response" | judge_peer "$cluster_id" "$member_id"); else verdict=found; fi
      [ "$verdict" = rejected ] || break
      sleep 1
    done
    echo "$verdict $url"
  done)
  for verdict in lost rejected join; do
    if echo "$verdicts" | grep -m 1 "^$verdict "; then return; fi
  done
  echo found
}

# Whether a start would found an empty cluster. While the link to lost data dangles, the member does not start at all.
would_start_empty() {
  [ -z "$(used_data)" ] && { [ ! -L "$data_link" ] || [ -e "$data_link" ]; } &&
    next_settings | grep -qE '^ETCD_INITIAL_CLUSTER_STATE="?new'
}

# Stops a member that keeps failing, and deletes the first data of that attempt.
clear_first_start() {
  if has_unused_first_data; then stop; drop_unused_first_data; fi
}

# Unpacks the archive on standard input, whose SHA-256 is $1, as the member's data.
use_first_data() {
  receive "$1" /run
  clear_first_start
  would_start_empty || return 0
  # An etcd that Debian has started may have this folder and unit.
  stop 2>/dev/null || true
  private_folder "$data"
  rm -rf "$data/restored"
  mkdir "$data/restored"
  tar -xzof "$received" -C "$data/restored"
  sha256sum <"$data/restored/member/snap/db" >"$first_digest"
  find "$data/restored" "$first_digest" -exec sync {} +
  mv "$data/restored/member" "$data/"
  rmdir "$data/restored"
  own_data
}

join_at_first_start() {
  clear_first_start
  ! would_start_empty || set_setting ETCD_INITIAL_CLUSTER_STATE existing
}
