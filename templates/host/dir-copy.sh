# The encrypted copy of DIR, and the lease that lets one administrator change the cluster at a time.

dir_copy=/var/backups/$prefix/dir.copy
lease_file=/run/$prefix-admin.lease

read_lease() {
  exec 8>>"$lease_file"
  flock 8
  read -r holder until who <"$lease_file" || holder='' until=0
}

# Takes or extends the lease for the id $1 and $2 seconds; $3 says who that is. Prints who has it, if another one does.
lease() {
  read_lease
  if [ "$holder" != "$1" ] && [ "$until" -gt "$(date +%s)" ]; then echo "held $who"; return; fi
  echo "$1 $(($(date +%s) + $2)) $3" >"$lease_file"
}

end_lease() {
  read_lease
  [ "$holder" != "$1" ] || : >"$lease_file"
}

copy_header() { [ ! -r "$dir_copy" ] || head -n 2 "$dir_copy"; }

# The copy is on standard input, and $1 is its SHA-256.
store_copy() {
  private_folder "${dir_copy%/*}"
  receive "$1" "${dir_copy%/*}"
  sync "$received"
  mv "$received" "$dir_copy"
}

# Upkeep takes the copy off the host.
start_upkeep() { [ ! -e "$etc/upkeep.json" ] || systemctl start --no-block "$prefix-upkeep.service" || true; }
