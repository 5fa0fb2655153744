#!/bin/sh
# Renews this client kit: its certificate, the CA certificates, the endpoints and the portal's address. Needs curl and openssl.
#
#   sh renew.sh                    renew now
#   sh renew.sh --daily            also renew automatically from now on, with systemd, launchd or cron
#   sh renew.sh --stop             stop renewing automatically
#   sh renew.sh --reload COMMAND   run COMMAND after this and every later renewal
#   sh renew.sh --portal ADDRESS   the portal has moved to this address
#
# The script never replaces itself and checks what it writes, so a compromised portal can't run commands here.
set -eu
umask 077
unset CDPATH
cd "$(dirname "$0")"

fail() { echo "error: $1" >&2; exit "${2:-1}"; }

has() { command -v "$1" >/dev/null 2>&1; }

name=
for file in *.env; do [ ! -f "./${file%.env}.key" ] || name=${file%.env}; done
[ -n "$name" ] || fail "$PWD is not a client kit"
job=quorate-renew-$(printf %s "$PWD" | cksum | cut -d' ' -f1)

# The job runs every hour and renews once a day, so that a machine that was off or offline catches up soon.
schedule() {
  case $PWD in *"
"*) fail "the path of this folder contains a line break" ;; esac
  if [ "$(uname)" = Darwin ]; then with_launchd "$1"
  elif has systemctl && user_systemctl show-environment >/dev/null 2>&1; then with_systemd "$1"
  elif has crontab; then with_cron "$1"
  else fail "found neither systemd nor cron; run this every hour: sh $PWD/renew.sh --if-due"
  fi
}

user_systemctl() { if [ "$(id -u)" = 0 ]; then systemctl "$@"; else systemctl --user "$@"; fi; }

with_systemd() {
  if [ "$(id -u)" = 0 ]; then units=/etc/systemd/system; else units=${XDG_CONFIG_HOME:-$HOME/.config}/systemd/user; fi
  if [ "$1" = off ]; then
    user_systemctl disable --quiet --now "$job.timer" 2>/dev/null || true
    rm -f "$units/$job.timer" "$units/$job.service"
    user_systemctl daemon-reload
    return
  fi
  script=$(printf %s "$PWD/renew.sh" | sed 's/%/%%/g; s/[$]/$$/g; s/["\\]/\\&/g')
  (
    umask 022
    mkdir -p "$units"
    printf '[Service]\nType=oneshot\nExecStart=/bin/sh "%s" --if-due\n' "$script" >"$units/$job.service"
    printf '[Timer]\nOnCalendar=hourly\nRandomizedDelaySec=120\nPersistent=yes\n\n[Install]\nWantedBy=timers.target\n' >"$units/$job.timer"
  )
  user_systemctl daemon-reload
  user_systemctl enable --quiet --now "$job.timer"
  echo "the systemd timer $job.timer renews this kit from now on"
}

with_launchd() {
  plist=$HOME/Library/LaunchAgents/$job.plist
  launchctl unload "$plist" 2>/dev/null || true
  rm -f "$plist"
  [ "$1" = on ] || return 0
  mkdir -p "${plist%/*}"
  script=$(printf %s "$PWD/renew.sh" | sed 's/&/\&amp;/g; s/</\&lt;/g; s/>/\&gt;/g')
  cat >"$plist" <<END
<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0"><dict>
  <key>Label</key><string>$job</string>
  <key>ProgramArguments</key><array><string>/bin/sh</string><string>$script</string><string>--if-due</string></array>
  <key>StartInterval</key><integer>3600</integer>
  <key>RunAtLoad</key><true/>
</dict></plist>
END
  launchctl load "$plist"
  echo "the launchd agent $job renews this kit from now on"
}

with_cron() {
  script=$(printf %s "$PWD/renew.sh" | sed "s/'/'\\\\''/g; s/%/\\\\%/g")
  others=$(crontab -l 2>/dev/null | grep -v " # $job\$" || true)
  {
    [ -z "$others" ] || printf '%s\n' "$others"
    [ "$1" = off ] || printf '%s\n' "$((${job##*-} % 60)) * * * * /bin/sh '$script' --if-due >/dev/null # $job"
  } | crontab -
  [ "$1" = off ] || echo "cron renews this kit from now on"
}

# Sets $url and $pin.
read_address() {
  case $1 in https://?*) url=$1 ;; *) url= ;; esac
  case $url in '' | *[!][A-Za-z0-9.:/_#-]*) fail "the portal's address is invalid; it begins with https://" ;; esac
  url=${url%%#*}
  url=${url%/}
  case $1 in *'#'*) pin=$(printf %s "${1#*#}" | tr '_-' '/+') ;; *) pin= ;; esac
}

# Writes the response to the file $1. The other arguments are for curl.
request() {
  file=$1
  shift
  status=$(curl -gsS --max-time 60 --max-filesize 1000000 -X POST -o "$file" -w '%{http_code}' "$@") || exit
  [ "$status" = 200 ] || fail "the portal did not renew the certificate ($status): $(head -c 500 "$file" | tr -d '\000-\037')" 22
}

field() { sed -n "s/^$1 //p" "$work/signed" | openssl base64 -d -A; }

# Leaves the verified response in $work/signed. TLS need not be verified, since the portal signs it.
fetch_update() {
  # Kits of the first release do not have the portal's signing key yet.
  if [ ! -f portal.pub ]; then
    if [ -n "$pin" ]; then set -- -k --pinnedpubkey "sha256//$pin="; fi
    request "$work/key" "$@" "$url/renew/key"
    mv "$work/key" portal.pub
  fi
  request "$work/nonce" -k "$url/renew/nonce"
  nonce=$(tr -cd 0-9a-f. <"$work/nonce")
  challenge=$(openssl rand -hex 16)
  printf 'quorate-renewal %s %s' "$nonce" "$challenge" | openssl dgst -sha256 -sign "./$name.key" -out "$work/signature"
  openssl base64 -A -in "$work/signature" -out "$work/signature.txt"
  request "$work/response" -k "$url/renew/kit/signed" -d "nonce=$nonce" -d "challenge=$challenge" \
    --data-urlencode "certificate@./$name.crt" --data-urlencode "signature@$work/signature.txt"
  sed '$d' "$work/response" >"$work/signed"
  tail -n 1 "$work/response" | cut -d' ' -f2 | openssl base64 -d -A >"$work/signature"
  if ! openssl dgst -sha256 -verify portal.pub -signature "$work/signature" "$work/signed" >/dev/null 2>&1 ||
    [ "$(field challenge)" != "$challenge" ]; then
    fail "the response from $url is not signed by this kit's portal; nothing was changed"
  fi
}

# All files are prepared first, and the certificate is renamed last: a renewal that was interrupted is still due.
install_update() {
  endpoints=$(field endpoints)
  case $endpoints in '' | *[!][A-Za-z0-9.:/,_-]*) fail "the portal sent invalid endpoints" ;; esac
  address=$(field portal)
  read_address "$address"
  mkdir "$work/new"
  echo "$address" >"$work/new/portal.url"
  field ca >"$work/new/ca.crt"
  field certificate >"$work/certificate"
  chmod 644 "$work/new/ca.crt" "$work/certificate"
  for file in "$name.env" "$name.ps1" README.md; do
    [ -f "./$file" ] || continue
    # The copy has the mode that the user gave the file.
    cp -p "./$file" "$work/new/"
    sed -e "s|^\( *export ETCDCTL_ENDPOINTS=\).*|\1'$endpoints'|" \
      -e "s|^\( *[$]env:ETCDCTL_ENDPOINTS = \)'[^']*'\([[:space:]]*\)$|\1'$endpoints'\2|" "./$file" >"$work/new/$file"
  done
  trap '' HUP INT TERM
  mv -f "$work/new/"* .
  mv -f "$work/certificate" "./$name.crt"
  trap 'exit 1' HUP INT TERM
}

daily='' address=$(tr -d '\r\n' <portal.url)
while [ $# -gt 0 ]; do
  case $1 in
    --daily) daily=yes ;;
    --stop) schedule off; exit ;;
    --if-due) [ -e .reload-due ] || [ -z "$(find "./$name.crt" -mmin -1200)" ] || exit 0 ;;
    --reload) printf '%s\n' "${2?needs a command}" >on-renew.sh; shift ;;
    --portal) address=${2?needs an address}; shift ;;
    *) fail "unknown option $1; the beginning of renew.sh lists the options" 2 ;;
  esac
  shift
done
read_address "$address"
work=$(mktemp -d ./.renew-XXXXXX)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
fetch_update
install_update
echo "renewed $name.crt; it is valid until $(openssl x509 -noout -enddate -in "./$name.crt" | cut -d= -f2)"
field access | tr -d '\000-\011\013-\037' | awk '{ print "  " $0 }' >&2
[ -z "$daily" ] || schedule on
if [ -f on-renew.sh ]; then
  : >.reload-due
  sh ./on-renew.sh || fail "the reload command in $PWD/on-renew.sh failed"
fi
rm -f .reload-due
