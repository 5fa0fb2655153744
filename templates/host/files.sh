#!/bin/sh
# Reads and replaces certificates in a folder that another tool owns. Arguments: read|write FOLDER [NAME...]
set -eu
umask 077
export PATH="${PATH:-/usr/bin}:/usr/sbin:/usr/bin:/sbin:/bin" LC_ALL=C
action=$1 folder=$2
shift 2

staged() { echo "${1%/*}/.${1##*/}.new"; }

# Prints a line NAME BASE64 for each file that exists.
read_files() {
  for name in "$@"; do
    [ ! -f "$folder/$name" ] || echo "$name $(base64 <"$folder/$name" | tr -d '\n')"
  done
}

# Reads lines NAME MODE BASE64, and a last line with a dot. No file is replaced before all have arrived. Existing ones keep owner and mode.
write_files() {
  (umask 022; mkdir -p "$folder")
  names=
  while read -r name mode content && [ "$name" != . ]; do
    copy=$(staged "$folder/$name")
    if [ -e "$folder/$name" ]; then cp -p "$folder/$name" "$copy"; else : >"$copy"; chmod "$mode" "$copy"; fi
    echo "$content" | base64 -d >"$copy"
    sync "$copy"
    names="$names $name"
  done
  [ "$name" = . ] || { echo "the copy is incomplete" >&2; exit 1; }
  for name in $names; do mv -f "$(staged "$folder/$name")" "$folder/$name"; done
}

"${action}_files" "$@"
