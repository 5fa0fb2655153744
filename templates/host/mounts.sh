# Tells a disk that is not mounted from lost data.

# Whether the table $1, in the format of /etc/fstab, has the mount point $2.
lists_mount() {
  awk -v point="$2" '$1 !~ /^#/ {sub(/\/+$/, "", $2); if ($2 == point) found = 1} END {exit !found}' "$1" 2>/dev/null
}

has_mount_unit() {
  has_command systemd-escape || return 1
  systemctl show --property=LoadState -- "$(systemd-escape --path --suffix=mount "$1")" 2>/dev/null | grep -qx LoadState=loaded
}

# Reports the nearest mount point at or above a data folder without data, if it is configured but not mounted.
unmounted_fact() {
  ! has_raft_log || return 0
  point=$data
  while [ "$point" != / ]; do
    real=$(readlink -f "$point" || echo "$point")
    ! lists_mount /proc/mounts "$real" || return 0
    if lists_mount /etc/fstab "$point" || lists_mount /etc/fstab "$real" || has_mount_unit "$real"; then
      echo "unmounted $point"
      return 0
    fi
    point=$(dirname "$point")
  done
}
