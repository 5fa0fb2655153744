#!/bin/sh
# Moves this client kit to FOLDER, sets up its renewal, and tests it. It can be repeated.
#
#   sh .setup.sh [FOLDER [MODE]]
#
# MODE is `ask` to confirm the renewal, `script` to print the remaining steps, or `move` to stop after the move.
# The portal puts these variables in front of this: name, cluster, again, example, debian, macos, releases.
set -eu
umask 077
unset CDPATH

warn() { echo "warning: $1" >&2; }

has() { command -v "$1" >/dev/null 2>&1; }

quote() { printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"; }

# A device is named by the first 80 bits of its key's SHA-256.
warn_of_earlier_device() {
  warn "copies of the earlier kit keep working and renewing, unless its device is revoked"
  has openssl || return 0
  device=$(openssl pkey -in "./${name:?}.key" -pubout -outform DER | openssl dgst -sha256 | sed 's/.* //' | cut -c1-20)
  echo "hint: ask an administrator to run: quorate device revoke $device" >&2
}

install_file() {
  cat "$1" >.new
  case $1 in *.crt) chmod 644 .new ;; esac
  mv -f .new "./${1##*/}"
}

# Revokes the device of the kit in this folder, so that its copies stop renewing.
retire_earlier_kit() {
  [ -f "$source/renew.sh" ] || return 1
  install_file "$source/renew.sh"
  sh renew.sh --retire --portal "$(cat "$source/portal.url")" </dev/null >/dev/null 2>&1
}

# The key is last, so a kit with the same key keeps its files, which a renewal may have updated.
move_kit() {
  earlier=none
  if [ -f "./$name.key" ]; then
    if [ "$(cat "./$name.key")" = "$(cat "$source/$name.key")" ]; then earlier=same; else earlier=other; fi
  fi
  [ "$earlier" != other ] || retire_earlier_kit || warn_of_earlier_device
  for file in "$source"/*; do
    [ "$file" != "$source/$name.key" ] || continue
    if [ "$earlier" != same ] || [ ! -e "./${file##*/}" ]; then install_file "$file"; fi
  done
  for file in "$source"/.setup.*; do install_file "$file"; done
  [ "$earlier" = same ] || install_file "$source/$name.key"
  rm -rf "$source" "$source.zip"
}

# With absolute paths, every shell can source the settings from any folder, without the lines that locate the kit.
write_paths() {
  replacement=$(printf %s "$here" | sed 's/[\\&|]/\\&/g')
  # The copy has the mode that the user gave the file.
  cp -p "./$name.env" .new
  sed -e '/QUORATE_KIT=/d' -e "s|^\(export ETCDCTL_CACERT=\).*|\1$replacement/ca.crt|" \
    -e "s|^\(export ETCDCTL_CERT=\).*|\1$replacement/$name.crt|" \
    -e "s|^\(export ETCDCTL_KEY=\).*|\1$replacement/$name.key|" "./$name.env" >.new
  mv -f .new "./$name.env"
  cp -p load.sh .new
  sed "s|^\(export QUORATE_KIT_FOLDER=\).*|\1$replacement|" load.sh >.new
  mv -f .new load.sh
}

wants_renewal() {
  case $mode in script) return 1 ;; ask) ;; *) return 0 ;; esac
  printf 'The certificate expires within days. Renew it automatically? [Y/n] ' >/dev/tty
  read -r answer </dev/tty || return 1
  case $answer in '' | [Yy]*) ;; *) return 1 ;; esac
}

set_up_renewal() {
  if [ -n "${again?}" ]; then
    echo "your sign-in provider allows no renewal; for a new kit, $again"
  elif wants_renewal; then
    sh renew.sh --daily </dev/null || warn "automatic renewal does not work yet, so the kit expires within days; README.md in its folder says how to enable it"
  else
    echo "to renew it automatically, without which it expires within days: sh $here/renew.sh --daily"
  fi
}

etcdctl_source() {
  if [ "$(uname)" = Darwin ]; then echo "${macos:?}"; elif has apt; then echo "${debian:?}"; else echo "${releases:?}"; fi
}

# etcdctl reports a timeout for every cause. curl's exit codes are for a name, a connection and a timeout.
are_unreachable() {
  echo "$1" | tr , '\n' | (
    while read -r endpoint; do
      curl -gsk --max-time 5 -o /dev/null "$endpoint/version" 2>/dev/null
      case $? in 6 | 7 | 28) ;; *) exit 1 ;; esac
    done
  )
}

# A failure is only a warning: the kit is complete, and may be meant for another network.
test_kit() {
  if ! has etcdctl; then
    echo "not tested, because etcdctl is not installed; to get it: $(etcdctl_source)" >&2
    return
  fi
  printf '$ %s\n' "${example:?}"
  if { log=$(sh -c ". ./load.sh && $example" 2>&1 >&3 </dev/null); } 3>&1; then
    echo "connected to ${cluster:?} as $name"
    return
  fi
  endpoints=$(sed -n "s/^export ETCDCTL_ENDPOINTS='\(.*\)'/\1/p" "./$name.env")
  if [ -n "${HTTPS_PROXY:-${https_proxy:-}}" ] && (unset HTTPS_PROXY https_proxy; sh -c ". ./load.sh && $example") >/dev/null 2>&1 </dev/null; then
    problem="etcdctl connects only without your https_proxy; add the hosts of $endpoints to no_proxy"
  elif are_unreachable "$endpoints"; then problem="this machine does not reach $endpoints; check your VPN or firewall"
  else problem="$(printf '%s\n' "$log" | sed -n 's/^Error: *//; $p'); ask the administrator to check the cluster and your access"
  fi
  warn "the kit is saved, but it could not connect to $cluster: $problem, and run: sh $here/.setup.sh"
}

source=$(cd "$(dirname "$0")" && pwd -P)
folder=${1:-$source}
mode=${2:-}
mkdir -p "$folder"
cd "$folder"
case $(pwd -P) in
  "$source") ;;
  "$source"/*) echo "error: $folder is inside the kit; choose another folder" >&2; exit 2 ;;
  *) move_kit ;;
esac
[ "$mode" != move ] || exit 0
here=$(quote "$PWD")
[ "$mode" = script ] || write_paths
printf '%s\n' "your key and certificate are in $PWD"
[ ! -e renew.sh ] || set_up_renewal
[ "$mode" = script ] || test_kit
[ -n "$again" ] || echo "a service has to reload the certificate after each renewal: see README.md in that folder"
printf '%s\n' "to use $cluster as $name:" "  cd $here && . ./load.sh"
