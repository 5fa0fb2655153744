# The member's data folder, and its removal from the host.

# The names in the data folder that do not match the pattern $1. "default" is the data of the etcd that Debian starts.
data_except() {
  [ -d "$data" ] || return 0
  find "$data/" -mindepth 1 -maxdepth 1 | sed 's,.*/,,' | sort | grep -vxE "$1|lost.found|default|[.]removed.*" || true
}

# Without what was moved aside.
used_data() { data_except 'retired-.*|restored'; }

# Points to the member's Raft log once it has one. The unit and the pod do not start while the link dangles, as when a disk is
# not mounted: the member would create a new, empty cluster. Before that, the kubelet creates an empty folder in its place.
data_link=$etc/.data
if [ "$command" = etcd ]; then raft_log=$data/member/wal; else raft_log=$data/log; fi

has_raft_log() { [ -d "$raft_log" ]; }

unlink_data() { [ ! -L "$data_link" ] || rm "$data_link"; }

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

# The folder whose absence keeps the member from starting, if there is one.
lost_data() { [ -e "$data_link" ] || readlink "$data_link" || true; }

# Moves the data aside. It stays in the same folder, which may be a disk of its own.
archive_data() {
  [ -n "$(used_data)" ] || [ -e "$data/default" ] || return 0
  old=$data/retired-$(date -u +%Y%m%dT%H%M%SZ)
  mkdir -p "$old"
  for entry in "$data"/*; do
    case ${entry##*/} in retired-* | restored | lost+found) ;; *) mv "$entry" "$old/" ;; esac
  done
}

retire_data() { stop; archive_data; }

# The host may be new. After a reboot, a member without data must not found a cluster.
retire_member() {
  if [ -n "$(installed_settings)" ]; then
    stop
    set_setting ETCD_INITIAL_CLUSTER_STATE existing
  fi
  archive_data
}

# Lets the member found a cluster, where its settings say that it joins one.
set_new_cluster() { set_setting ETCD_INITIAL_CLUSTER_STATE new; unlink_data; }

# etcd joins a cluster only if this list is exactly the cluster's.
set_initial_cluster() { set_setting ETCD_INITIAL_CLUSTER "\"$1\""; }

free_kilobytes() { df -Pk "$(nearest_folder "$data")" | awk 'NR == 2 {print $4}'; }

# Unpacks restored data, which comes on standard input, beside the data in use.
receive_data() {
  private_folder "$data"
  (lock; rm -rf "$data/restored")
  mkdir "$data/restored"
  tar -xzof - -C "$data/restored"
}

# Writes the data of the stopped member to standard output.
# shellcheck disable=SC2046 # The engines' file names have no spaces.
send_data() { tar -cC "$data" -f - $(used_data) | gzip -1; }

# Replaces the file $1 from offset $3 on with the base64 in $4, if its SHA-256 is still $2.
patch_log() {
  stop
  [ "$(sha256sum <"$data/$1" | cut -c -64)" = "$2" ] || fail "its log has changed meanwhile; run the same command again"
  echo "$4" | base64 -d | dd of="$data/$1" bs=1 seek="$3" conv=fsync 2>/dev/null
}

# Puts restored data in place of the present one.
use_data() {
  retire_data
  mv "$data"/restored/* "$data/"
  rmdir "$data/restored"
  own_data
}

keep_file() { [ ! -e "$1" ] || { cp "$1" "$left.new"; mv "$left.new" "$2"; }; }

# Removes everything but the data. What identifies its owner stays with the data.
remove() {
  # First of all: when this is repeated, the settings may be gone. A member that is starting has no data yet.
  private_folder "$data"
  if [ -n "$(installed_settings)" ]; then
    keep_file "$etc/ca.crt" "$left.ca"
    keep_file "$(installed_crl)" "$left.crl"
    # shellcheck disable=SC2154 # Set in owner.sh. kubeadm.sh lacks it, and removes no member.
    keep_file "$record" "$left.record"
    installed_settings >"$left.new"
    mv "$left.new" "$left"
  fi
  uninstall
  [ -n "$(data_except default)" ] || { rm -f "$left" "$left".*; rmdir "$data" 2>/dev/null || true; }
  # In one step: a part of the files would not say whose they are.
  rm -rf "/etc/.$prefix-removed"
  [ ! -d "$etc" ] || mv "$etc" "/etc/.$prefix-removed" 2>/dev/null || rm -rf "$etc"
  rm -rf "/etc/.$prefix-removed" "$etc-crl" "/run/${prefix:?}" "/run/$prefix-deploy"
}

# Only data that "remove" has marked as the member's. Not a disk that is mounted there, nor the data of the etcd of Debian.
remove_data() {
  rm -rf "/var/lib/private/$prefix-portal" "/var/lib/$prefix-portal"
  [ -e "$left" ] || return 0
  find "$data/" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name default ! -name '.removed*' -exec rm -rf {} +
  rm -f "$left" "$left".*
  rmdir "$data" 2>/dev/null || true
}
