# The data on which a member of a new etcd cluster starts, with its users and roles. wizard/members/runtime/first-data.ts creates it.

# Prints the response of the peer URL $2 to a GET of /members, with its headers. $1 is the folder with the peer certificate.
# Fails if nothing responds there. The peer's own certificate is not verified: the response can only keep this host from using
# the first data.
ask_peer() {
  is_silent=false
  if has_command curl; then
    said=$(curl -q -sik --http1.0 --no-alpn --noproxy '*' --max-time 5 --cert "$1/peer.crt" --key "$1/peer.key" "$2/members") ||
      case $? in 6 | 7 | 28) is_silent=true ;; esac
  else
    said=$(printf 'GET /members HTTP/1.0\r\n\r\n' |
      timeout 5 openssl s_client -quiet -connect "${2#https://}" -cert "$1/peer.crt" -cert_chain "$1/peer.crt" -key "$1/peer.key" 2>&1) ||
      case "$? $said" in 124* | 143* | *connect:errno*) is_silent=true ;; esac
  fi
  # etcd may keep the connection open after its response.
  case $said in *HTTP/1.*) ;; *) ! $is_silent || return 1 ;; esac
  echo "$said" | tr -d '\r'
}

# What the response on standard input says about this member. etcd lists a member's client URLs once it has served.
judge_peer() {
  response=$(cat)
  entry=$(echo "$response" | tr '{' '\n' | grep -F "\"$own_url\"" || true)
  if echo "$response" | grep -qix "x-etcd-cluster-id: $cluster_id"; then is_same=true; else is_same=false; fi
  if ! echo "$response" | grep -q '^\[{.*}\]$'; then echo rejected
  elif [ -z "$entry" ]; then if $is_same; then echo lost; else echo found; fi
  elif echo "$entry" | grep -qF '"clientURLs":["'; then echo lost
  elif $is_same && echo "$entry" | grep -qF "\"id\":$member_id,"; then echo found
  elif echo "$response" | grep -qF '"clientURLs":["'; then echo join
  else echo waiting
  fi
}

# etcd checks whether a member has run before only if it starts without data, so this asks the peers as etcd would.
# Arguments: the folder with the peer certificate, the first data's cluster ID, member ID and peer URL, and the peers' URLs.
# Prints one of:
#   lost URL      the member has run in that peer's cluster, and could vote twice if it started again
#   rejected URL  that peer does not accept the member's certificate
#   join URL      that peer's cluster began with other data, so the member has to get its data from there
#   waiting URL   likewise, but that cluster has never had a quorum, and etcd can't join it before
#   found         the member starts on the first data
#   silent        no peer responds, as at the first host of a new cluster, or at a wiped host during an outage
#   unasked       this host has no program to ask with
first_start() {
  certificates=$1 cluster_id=$2 member_id=$3 own_url=$4
  shift 4
  if [ $# -gt 0 ] && ! has_command curl && ! { has_command openssl && has_command timeout; }; then echo unasked; return; fi
  verdicts=$(for url in "$@"; do
    # A peer that is being stopped also closes the connection.
    for _ in 1 2 3; do
      if response=$(ask_peer "$certificates" "$url"); then verdict=$(echo "$response" | judge_peer); else verdict=silent; fi
      [ "$verdict" = rejected ] || break
      sleep 1
    done
    echo "$verdict $url"
  done)
  for verdict in lost rejected join waiting; do
    if echo "$verdicts" | grep -m 1 "^$verdict "; then return; fi
  done
  if [ $# -eq 0 ] || echo "$verdicts" | grep -q '^found '; then echo found; else echo silent; fi
}

# Whether a start would found an empty cluster. While the link to lost data dangles, the member does not start at all.
would_start_empty() {
  [ -z "$(used_data)" ] && ! is_data_link_dangling &&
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
