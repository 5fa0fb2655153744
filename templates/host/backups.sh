# The backups that upkeep saves on this host.

# Prints the files $2 and $3 as one line each, and then BYTES/NAME for each backup in the folder $1.
list_backups() {
  for file in "$2" "$3"; do
    [ ! -r "$file" ] || tr -d '\n' <"$file"
    echo
  done
  for file in "$1"/*.db; do
    [ ! -f "$file" ] || echo "$(wc -c <"$file")/${file##*/}"
  done
}

send_backup() {
  [ -f "$1" ] || fail "there is no backup $1"
  cat "$1"
}

# The snapshot is on standard input, and $1 is its SHA-256. It gets the name $3 in the folder $2. Only the default folder
# is created, because another may be a disk that is not mounted.
store_backup() {
  [ "$2" != "/var/backups/$prefix" ] || private_folder "$2"
  [ -d "$2" ] || fail "there is no folder $2"
  receive "$1" "$2"
  sync "$received"
  mv "$received" "$2/$3"
}
