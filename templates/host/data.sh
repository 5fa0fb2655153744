# The member's data folder, and the link that shows when its data is missing.

# The names in the data folder that do not match the pattern $1. "default" is the data of the etcd that Debian starts.
# An empty folder "member" only lets a pod of etcd start.
data_except() {
  [ -d "$data" ] || return 0
  find "$data/" -mindepth 1 -maxdepth 1 ! \( -name member -empty \) | sed 's,.*/,,' | sort | grep -vxE "$1|lost.found|default|[.]removed.*" || true
}

# The SHA-256 of the database in the first data of a new etcd cluster, until the member's first start is confirmed.
first_digest=$etc/.first-data

# etcd writes to its database before it contacts any peer. Until then, the data can be replaced, as after a correction of the plan.
has_unused_first_data() {
  [ -e "$first_digest" ] && [ -e "$data/member/snap/db" ] && [ "$(sha256sum <"$data/member/snap/db")" = "$(cat "$first_digest")" ]
}

drop_unused_first_data() {
  has_unused_first_data || return 0
  rm -rf "$data/restored"
  mv "$data/member" "$data/restored"
  rm -rf "$data/restored"
  unlink_data
  rm "$first_digest"
}

# Without what was moved aside.
used_data() { if has_unused_first_data; then data_except 'retired-.*|restored|member'; else data_except 'retired-.*|restored'; fi; }

# Points to the member's Raft log once it has one. The unit and the pod do not start while the link dangles, as when a disk is
# not mounted: the member would create a new, empty cluster. Before that, the kubelet creates a folder in its place, in which
# the included store records that it has data.
data_link=$etc/.data
if [ "$command" = etcd ]; then raft_log=$data/member/wal; else raft_log=$data/log; fi

has_raft_log() { [ -d "$raft_log" ]; }

unlink_data() { if [ -L "$data_link" ]; then rm "$data_link"; else rm -f "$data_link"/*; fi; }

is_data_link_dangling() { [ -L "$data_link" ] && [ ! -e "$data_link" ]; }

# A member that joins a cluster begins without data, and can't create a new one.
link_data() {
  if has_raft_log; then
    [ "$(readlink "$data_link")" != "$raft_log" ] || return 0
    [ -L "$data_link" ] || rm -rf "$data_link"
    ln -sfn "$raft_log" "$data_link"
    sync "$etc"
  elif next_settings | grep -qE '^ETCD_INITIAL_CLUSTER_STATE="?existing'; then unlink_data
  fi
}

# Moves the data aside. It stays in the same folder, which may be a disk of its own.
archive_data() {
  drop_unused_first_data
  [ -n "$(used_data)" ] || [ -e "$data/default" ] || return 0
  old=$data/retired-$(date -u +%Y%m%dT%H%M%SZ)
  mkdir -p "$old"
  for entry in "$data"/*; do
    case ${entry##*/} in retired-* | restored | lost+found) ;; *) mv "$entry" "$old/" ;; esac
  done
}

free_kilobytes() { df -Pk "$(nearest_folder "$data")" | awk 'NR == 2 {print $4}'; }
