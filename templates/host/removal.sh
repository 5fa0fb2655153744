# Removes the member from its host. `uninstall` depends on the run mode.

# The settings of a member that was removed while its data was kept: it can be deployed again.
left=$data/.removed

keep_file() { [ ! -e "$1" ] || { cp "$1" "$left.new"; mv "$left.new" "$2"; }; }

# Removes everything but the data. What identifies its owner stays with the data.
remove() {
  # First of all: when this is repeated, the settings may be gone. A member that is starting has no data yet.
  private_folder "$data"
  if [ -n "$(installed_settings)" ]; then
    keep_file "$etc/ca.crt" "$left.ca"
    keep_file "$(installed_crl)" "$left.crl"
    keep_file "$record" "$left.record"
    installed_settings >"$left.new"
    mv "$left.new" "$left"
  fi
  uninstall
  drop_unused_first_data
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
