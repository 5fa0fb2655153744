# The backups that upkeep saves on this host.

# Prints the file $2 as one line, and then BYTES/NAME for each backup in the folder $1.
list_backups() {
  [ ! -r "$2" ] || tr -d '\n' <"$2"
  echo
  for file in "$1"/*.db; do
    [ ! -f "$file" ] || echo "$(wc -c <"$file")/${file##*/}"
  done
}

send_backup() {
  [ -f "$1" ] || fail "there is no backup $1"
  cat "$1"
}
