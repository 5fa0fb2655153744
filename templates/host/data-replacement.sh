# Replaces, copies and repairs the member's data: for a restore, a recovery, and a member that is replaced.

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
