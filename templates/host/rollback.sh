# Undoes a change with which the member does not start. `start_files` and `restore_release` depend on the run mode.

# The settings and the unit, or the manifest, with which the member last ran. No certificates: a rollback must not undo a
# revocation or a renewal.
saved_settings=$etc/.previous-settings.tar

has_untried_settings() { grep -qsx settings "$due"; }

# After an interrupted change, the installed files are untried, and the earlier copy stays.
save_settings() {
  if has_untried_settings || ! is_listening; then return 0; fi
  # shellcheck disable=SC2046 # The paths have no spaces.
  if tar -cf "$saved_settings.new" -C / $(start_files | cut -c 2-) 2>/dev/null; then mv "$saved_settings.new" "$saved_settings"
  else rm -f "$saved_settings.new" "$saved_settings"
  fi
}

location_in() { awk '/name: ETCD_(.*ADVERTISE_.*|DATA_DIR)$/ {getline; print} /^ETCD_([A-Z_]*ADVERTISE_|DATA_DIR=)/' "$@"; }

# A member that has moved can't go back: its certificates and its peers have the new address.
can_restore_settings() {
  [ -e "$saved_settings" ] || return 1
  # shellcheck disable=SC2046
  [ "$(tar -xOf "$saved_settings" | location_in)" = "$(location_in $(start_files))" ]
}

keeps_exiting() { process | grep -qE '^(crashes ([3-9]|..)|unit-state failed)'; }

has_exited() { process | grep -qE '^(crashes [1-9]|unit-state failed)'; }

# After a restart, which leaves the settings untried if systemd rejects the unit. A member that runs with new settings keeps
# them, since it may only be waiting for its peers to get them too.
has_bad_settings() { can_restore_settings && { has_untried_settings || has_exited || ! is_listening; }; }

# Restarts the member with its previous release and settings. These belong together: that release may not know new settings.
roll_back() {
  is_upgrading || can_restore_settings || fail "there is no previous release, and there are no previous settings"
  if can_restore_settings; then install_files "$saved_settings"; fi
  if is_upgrading; then restore_release; fi
  start restart
  forget_previous
  rm -f "$saved_settings" "$due"
}

# The member is healthy, so nothing will be rolled back.
confirm() {
  forget_previous
  rm -f "$saved_settings"
  [ -z "$(used_data)" ] || rm -f "$unstarted" "$first_digest"
  link_data
}
