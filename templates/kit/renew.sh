#!/bin/sh
# Renews this client kit: its certificate, the CA certificates, the endpoints and the portal's address. Needs curl and openssl.
#
#   sh renew.sh                    renew now
#   sh renew.sh --daily            also renew automatically from now on, with systemd, launchd or cron
#   sh renew.sh --daily --cron     the same, always with cron
#   sh renew.sh --stop             stop renewing automatically
#   sh renew.sh --reload COMMAND   run COMMAND after this and every later renewal
#   sh renew.sh --portal ADDRESS   the portal has moved to this address
#
# If the cluster moves to another key type, a renewal also replaces the key.
# The script never replaces itself and checks what it writes, so a compromised portal can't run commands here.
set -eu
umask 077
unset CDPATH
cd "$(dirname "$0")"

fail() { echo "error: $1" >&2; exit "${2:-1}"; }

warn() { echo "warning: $1" >&2; }

has() { command -v "$1" >/dev/null 2>&1; }

quote() {
  case $1 in
    *[!A-Za-z0-9_./-]*) printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")" ;;
    *) printf %s "$1" ;;
  esac
}

name=
for file in *.env; do [ ! -f "./${file%.env}.key" ] || name=${file%.env}; done
[ -n "$name" ] || fail "$PWD is not a client kit"
uid=$(id -u)
user=$(id -un 2>/dev/null) || user=$uid
if [ "$uid" = 0 ]; then units=/etc/systemd/system; else units=${XDG_CONFIG_HOME:-${HOME:-}/.config}/systemd/user; fi

# Sets $job and $plist to those of the kit in the folder $1.
select_job() {
  job=quorate-renew-$(printf %s "$1" | cksum | cut -d' ' -f1)
  plist=${HOME:-}/Library/LaunchAgents/$job.plist
}
select_job "$PWD"

remove_job() { remove_systemd; remove_launchd; remove_cron; }

# The link .scheduled points to the script that the job runs, so it breaks when the kit is moved.
has_moved() { [ -L .scheduled ] && [ ! -e .scheduled ]; }

# A copy of a kit must not stop the job of its original.
forget_earlier_job() {
  if has_moved; then (select_job "$(dirname "$(readlink .scheduled)")" && remove_job); fi
  rm -f .scheduled
}

# Gives the files that root creates to the kit's owner, whose job could not read them otherwise.
give_to_owner() {
  [ "$uid" = 0 ] && [ -n "$(find . -prune ! -user 0)" ] || return 0
  chown -h "$(find . -prune -exec ls -ldn {} + | awk '{ print $3 ":" $4 }')" "$@" ||
    warn "the owner of this kit may be unable to renew it; check the owner of its files"
}

# Repeats a command until it succeeds, for about $1 seconds.
wait_until() {
  seconds=$1
  shift
  until "$@"; do
    [ $((seconds -= 1)) -ge 0 ] || return 1
    sleep 1
  done
}

# Fails if a user other than root can change $1. Further arguments are conditions for find under which its mode counts.
require_root_only() {
  path=$1
  shift
  [ ! -e "$path" ] || [ -z "$(find -H "$path" -prune \( ! -user 0 -o \( -perm -020 -o -perm -002 \) "$@" \))" ] ||
    fail "the job would run as root, but another user can change $path; allow only root to write there, or move the kit"
}

# A user who can replace the scripts of root's job can run commands as root.
check_root_job() {
  # The job gets the path that is checked here, without symbolic links.
  cd -P .
  if [ -n "$(find . -prune ! -user 0)" ]; then
    owner=$(find . -prune -exec ls -ld {} + | awk '{ print $3 }')
    fail "the job would run as root, but this kit belongs to $owner; in $PWD, run: sudo -Hu $owner sh renew.sh $1"
  fi
  for file in "$PWD" "$PWD/renew.sh" "$PWD/on-renew.sh"; do require_root_only "$file"; done
  folder=$PWD
  while [ -n "$folder" ]; do
    folder=${folder%/*}
    # In a sticky folder such as /tmp, users can't replace root's entries.
    require_root_only "${folder:-/}" ! -perm -1000
  done
}

# The job runs every hour and renews once a day, so that a machine that was off or offline catches up soon.
schedule() {
  case $PWD in *"
"*) fail "the path of this folder contains a line break" ;; esac
  [ -n "$scheduler" ] || choose_scheduler
  rm -rf .first-run
  mkdir .first-run
  trap 'rm -rf .first-run' EXIT
  trap 'exit 1' HUP INT TERM
  : >.first-run/requested
  forget_earlier_job
  # Some file systems have no links.
  ln -s "$PWD/renew.sh" .scheduled 2>/dev/null || true
  "install_$scheduler"
  for other in systemd launchd cron; do [ "$other" = "$scheduler" ] || "remove_$other"; done
  case $PWD in /tmp/* | /private/tmp/* | /var/tmp/* | /run/* | /dev/shm/*)
    warn "the system cleans up this folder; move the kit, and run sh renew.sh --daily there" ;;
  esac
}

# Prefers a scheduler that keeps running after a logout.
choose_scheduler() {
  if [ "$(uname)" = Darwin ]; then scheduler=launchd
  elif [ ! -d /run/systemd/system ]; then scheduler=cron
  elif can_write_units && enable_linger && wait_until 20 has_manager; then scheduler=systemd
  elif cron_service is-active && may_use_cron; then scheduler=cron
  elif can_write_units && has_manager; then scheduler=systemd
  elif can_write_units; then fail "no scheduler runs jobs of $user; run this, and try again: sudo loginctl enable-linger $user"
  else fail "$user can neither write to $units nor use cron; allow one of them, and try again"
  fi
}

# The job's side of the first run: a complete renewal, with the scheduler's environment and permissions.
report_first_run() {
  if sh ./renew.sh >.first-run/output 2>&1; then : >.first-run/succeeded; fi
  : >.first-run/ended
}

# $1 names the job, and $2 says what to do if it does not start. cron starts jobs on the minute.
await_first_run() {
  echo "waiting for $1 to run the first renewal, which can take two minutes" >&2
  wait_until 130 test -e .first-run/started || fail "$1 did not run, so this kit is not renewed automatically; $2"
  wait_until 300 test -e .first-run/ended || fail "the first renewal by $1 has not finished after 5 minutes"
  [ ! -e .first-run/succeeded ] || return 0
  cat .first-run/output >&2
  fail "the first renewal by $1 failed. Jobs lack the variables of your shell, such as PATH and https_proxy. Fix the error above, and try again"
}

# su and sudo do not set this user's XDG_RUNTIME_DIR.
user_systemctl() { if [ "$uid" = 0 ]; then systemctl "$@"; else XDG_RUNTIME_DIR=/run/user/$uid systemctl --user "$@"; fi; }

has_manager() { user_systemctl show-environment >/dev/null 2>&1; }

can_write_units() { mkdir -p "$units" 2>/dev/null && [ -w "$units" ]; }

# Without lingering, a user's timers run only between login and logout: loginctl(1).
lingers() { [ "$uid" = 0 ] || [ -e "/var/lib/systemd/linger/$user" ]; }

enable_linger() { lingers || loginctl --no-ask-password enable-linger "$user" 2>/dev/null; }

install_systemd() {
  script=$(printf %s "$PWD/renew.sh" | sed 's/%/%%/g; s/[$]/$$/g; s/["\\]/\\&/g')
  (
    umask 022
    printf '[Service]\nType=oneshot\nTimeoutStartSec=30min\nExecStart=/bin/sh "%s" --if-due\n' "$script" >"$units/$job.service"
    printf '[Timer]\nOnCalendar=hourly\nOnStartupSec=30\nRandomizedDelaySec=120\nPersistent=yes\n\n[Install]\nWantedBy=timers.target\n' >"$units/$job.timer"
  )
  user_systemctl daemon-reload
  user_systemctl enable --quiet --now "$job.timer"
  user_systemctl start --no-block "$job.service"
  await_first_run "$job.service" "see systemctl$([ "$uid" = 0 ] || echo ' --user') status $job.service"
  if lingers; then echo "the systemd timer $job.timer renews this kit from now on, also after a logout or reboot"
  else warn "$job.timer renews this kit only while $user is logged in. To keep it running: sudo loginctl enable-linger $user"
  fi
}

remove_systemd() {
  [ -e "$units/$job.timer" ] || return 0
  if has_manager; then user_systemctl stop "$job.timer"; fi
  rm -f "$units/$job.timer" "$units/$job.service" "$units/timers.target.wants/$job.timer"
  if has_manager; then user_systemctl daemon-reload; fi
}

escape_xml() { printf %s "$1" | sed 's/&/\&amp;/g; s/</\&lt;/g; s/>/\&gt;/g'; }

install_launchd() {
  case $(pwd -P)/ in "$HOME"/Desktop/* | "$HOME"/Documents/* | "$HOME"/Downloads/*)
    fail "macOS denies scheduled jobs access to Desktop, Documents and Downloads; move this folder into $HOME, and try again" ;;
  esac
  remove_launchd
  log=$HOME/Library/Logs/$job.log
  mkdir -p "${plist%/*}" "${log%/*}"
  cat >"$plist" <<END
<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0"><dict>
  <key>Label</key><string>$job</string>
  <key>ProgramArguments</key><array><string>/bin/sh</string><string>$(escape_xml "$PWD/renew.sh")</string><string>--if-due</string></array>
  <key>StandardErrorPath</key><string>$(escape_xml "$log")</string>
  <key>StartInterval</key><integer>3600</integer>
  <key>RunAtLoad</key><true/>
</dict></plist>
END
  launchctl load "$plist"
  await_first_run "the launchd agent $job" "see $log, or add --cron"
  echo "the launchd agent $job renews this kit while $user is logged in; for a service, run: sh renew.sh --daily --cron"
}

remove_launchd() {
  [ -e "$plist" ] || return 0
  launchctl unload "$plist" 2>/dev/null || true
  rm "$plist"
}

# Asks systemd about cron's service, whose name depends on the distribution.
cron_service() {
  for service in cron crond cronie; do
    if systemctl "$1" --quiet "$service.service" 2>/dev/null; then return 0; fi
  done
  return 1
}

may_use_cron() { has crontab && { crontab -l >/dev/null 2>&1 || LC_ALL=C crontab -l 2>&1 | grep -q 'no crontab'; }; }

# Replaces this kit's line. $1 is its minute, or empty for no line.
write_crontab() {
  # The percent sign is outside the quotes, because only some crons remove its backslash.
  script=$(printf %s "$PWD/renew.sh" | sed "s/'/'\\\\''/g; s/%/'\\\\%'/g")
  others=$(crontab -l 2>/dev/null | grep -av " # $job\$" || true)
  {
    [ -z "$others" ] || printf '%s\n' "$others"
    [ -z "$1" ] || printf '%s\n' "$1 * * * * /bin/sh '$script' --if-due >/dev/null # $job"
  } | crontab -
}

install_cron() {
  has crontab || fail "cron is not installed; install it, or run this every hour: sh $(quote "$PWD/renew.sh") --if-due"
  # cron can't start a job on request, so the job runs every minute until it has been observed.
  write_crontab '*'
  trap 'rm -rf .first-run; write_crontab $((${job##*-} % 60))' EXIT
  await_first_run cron "start the cron daemon, and try again"
  if [ ! -d /run/systemd/system ]; then echo "cron renews this kit from now on, provided that cron starts at boot"
  elif cron_service is-enabled; then echo "cron renews this kit from now on, also after a logout or reboot"
  else
    cron_service is-active || service=cron
    warn "cron renews this kit only until the next reboot. To start it at boot: sudo systemctl enable $service"
  fi
}

remove_cron() { if crontab -l 2>/dev/null | grep -q " # $job\$"; then write_crontab ''; fi; }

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
  status=$(curl -gsS --max-time 60 --max-filesize 1000000 -X POST -o "$file" -w '%{http_code}' "$@" 2>"$work/error") || {
    code=$?
    reason=$(sed 's/^curl: ([0-9]*) //; q' "$work/error")
    fail "the portal $url does not respond ($reason); check your VPN or firewall, or ask the administrator whether it is running" "$code"
  }
  [ "$status" = 200 ] || fail "the portal did not renew the certificate ($status): $(head -c 500 "$file" | tr -d '\000-\037')" 22
}

field() { sed -n "s/^$1 //p" "$work/signed" | openssl base64 -d -A; }

# Signs $2, a nonce of the portal and $3 with the kit's key, and sends that to the route $1. Further arguments are for curl.
send_signed() {
  route=$1
  request "$work/nonce" -k "$url/renew/nonce"
  nonce=$(tr -cd 0-9a-f. <"$work/nonce")
  printf '%s %s%s' "$2" "$nonce" "$3" | openssl dgst -sha256 -sign "./$name.key" -out "$work/signature"
  openssl base64 -A -in "$work/signature" -out "$work/signature.txt"
  shift 3
  request "$work/response" -k "$url$route" "$@" -d "nonce=$nonce" \
    --data-urlencode "certificate@./$name.crt" --data-urlencode "signature@$work/signature.txt"
}

# Leaves the verified response in $work/signed. TLS need not be verified, since the portal signs it.
# $1, if given, is a new public key to certify.
fetch_update() {
  new_key=${1:-}
  set --
  # Fetch the portal's signing key if the kit lacks it.
  if [ ! -f portal.pub ]; then
    if [ -n "$pin" ]; then set -- -k --pinnedpubkey "sha256//$pin="; fi
    request "$work/key" "$@" --data-urlencode "certificate@./$name.crt" "$url/renew/key"
    give_to_owner "$work/key"
    mv "$work/key" portal.pub
  fi
  challenge=$(openssl rand -hex 16)
  if [ -n "$new_key" ]; then set -- --data-urlencode "newKey=$new_key"; else set --; fi
  send_signed /renew/kit/signed quorate-renewal " $challenge${new_key:+ $new_key}" "$@" -d "challenge=$challenge"
  sed '$d' "$work/response" >"$work/signed"
  tail -n 1 "$work/response" | cut -d' ' -f2 | openssl base64 -d -A >"$work/signature"
  if ! openssl dgst -sha256 -verify portal.pub -signature "$work/signature" "$work/signed" >/dev/null 2>&1 ||
    [ "$(field challenge)" != "$challenge" ]; then
    fail "the response from $url is not signed by this kit's portal; nothing was changed"
  fi
}

# Updates the permissions and the test command in the prepared README.
# Users paste its commands, so a command that could do more than list keys is not accepted.
update_readme() {
  label='^Your access, which each renewal updates:'
  plain='^etcdctl get --keys-only( --limit=5 --prefix)? [A-Za-z0-9_/][A-Za-z0-9_/.-]*$'
  check=$(field test | LC_ALL=C tr -c ' -~' '?' | LC_ALL=C grep -E "$plain") || check='etcdctl endpoint health'
  lines=$(field access | LC_ALL=C tr -d '\000-\011\013-\037')
  printf '\n%s\n\n' "${lines:-no permissions}" | LC_ALL=C sed 's/^./- &/' >"$work/access"
  LC_ALL=C sed -e "/$label/r $work/access" -e "/$label/,/^## /{" -e '/^- /d' -e '/^[[:space:]]*$/d' -e '}' \
    -e "s|^\(    .*\)etcdctl get --keys-only .*|\1$check|" -e "s|^\(    .*\)etcdctl endpoint health|\1$check|" \
    "$work/new/README.md" >"$work/readme"
  cat "$work/readme" >"$work/new/README.md"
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
  give_to_owner "$work/new/"* "$work/certificate"
  for file in "$name.env" "$name.ps1" README.md; do
    [ -f "./$file" ] || continue
    # The copy has the mode that the user gave the file.
    cp -p "./$file" "$work/new/"
    sed -e "s|^\( *export ETCDCTL_ENDPOINTS=\).*|\1'$endpoints'|" \
      -e "s|^\( *[$]env:ETCDCTL_ENDPOINTS = \)'[^']*'\([[:space:]]*\)$|\1'$endpoints'\2|" "./$file" >"$work/new/$file"
  done
  [ ! -f README.md ] || update_readme
  trap '' HUP INT TERM
  mv -f "$work/new/"* .
  mv -f "$work/certificate" "./$name.crt"
  trap 'exit 1' HUP INT TERM
}

# Also completes a replacement that was interrupted. Once the next certificate exists, the other two files are complete.
finish_key_replacement() {
  [ -f "./$name.crt.next" ] || return 0
  for file in "./$name.key" portal.pub "./$name.crt"; do [ ! -f "$file.next" ] || mv -f "$file.next" "$file"; done
}

# Replaces the key by one of the type $1, together with its certificate and the portal's signing key.
replace_key() {
  case $1 in ecdsa-p256) curve=prime256v1 ;; ecdsa-p384) curve=secp384r1 ;; *) return 0 ;; esac
  # install_update has read the portal's own address, which may not be reachable from here.
  read_address "$used_address"
  mkdir "$work/next"
  # The copies have the owner and mode that the user gave the files.
  cp -p "./$name.key" portal.pub "./$name.crt" "$work/next/"
  chmod u+w "$work/next/"*
  openssl ecparam -name "$curve" -genkey -noout | openssl pkcs8 -topk8 -nocrypt >"$work/next/$name.key"
  fetch_update "$(openssl pkey -in "$work/next/$name.key" -pubout -outform DER | openssl base64 -A)"
  field newPortalKey >"$work/next/portal.pub"
  field certificate >"$work/next/$name.crt"
  if [ ! -s "$work/next/portal.pub" ] ||
    [ "$(openssl x509 -noout -pubkey -in "$work/next/$name.crt")" != "$(openssl pkey -pubout -in "$work/next/$name.key")" ]; then
    fail "the portal did not certify the new key; the kit keeps its present one"
  fi
  trap '' HUP INT TERM
  for file in "$name.key" portal.pub "$name.crt"; do mv -f "$work/next/$file" "./$file.next"; done
  finish_key_replacement
  trap 'exit 1' HUP INT TERM
  echo "replaced $name.key by a key of the type $1"
}

# In a folder that is open to all, such as /tmp, any account can add a file.
if [ -n "$(find . -prune -perm -002)" ]; then
  for file in on-renew.sh portal.pub portal.pub.next "./$name.key.next" "./$name.crt.next"; do
    [ -z "$(find "$file" -prune ! -user "$uid" ! -user 0 2>/dev/null)" ] ||
      fail "$PWD/${file#./} belongs to another account; move the kit, without that file, to a folder of your own"
  done
fi
# Checked first, so that a refused job changes nothing.
for option in "$@"; do
  case $uid$option in 0--daily | 0--cron) check_root_job "$option" ;; esac
done
daily='' retire='' scheduler='' address=$(tr -d '\r\n' <portal.url)
while [ $# -gt 0 ]; do
  case $1 in
    --daily) daily=yes ;;
    --cron) daily=yes scheduler=cron ;;
    # For .setup.sh, before it replaces this kit.
    --retire) retire=yes ;;
    --stop) remove_job; forget_earlier_job; exit ;;
    --help | -h) sed -n '2,/^set /s/^# \{0,1\}//p' renew.sh; exit ;;
    --if-due)
      if mv .first-run/requested .first-run/started 2>/dev/null; then report_first_run; exit; fi
      [ -e .reload-due ] || [ -z "$(find "./$name.crt" -mmin -1200)" ] || exit 0 ;;
    --reload) printf '%s\n' "${2?needs a command}" >on-renew.sh; give_to_owner on-renew.sh; shift ;;
    --portal) address=${2?needs an address}; shift ;;
    *) fail "unknown option $1; the beginning of renew.sh lists the options" 2 ;;
  esac
  shift
done
for tool in curl openssl; do has "$tool" || fail "this machine lacks $tool; install that, and try again" 127; done
if [ -z "$daily" ] && has_moved; then
  warn "this kit has moved, so its job no longer renews it; run: sh $(quote "$PWD/renew.sh") --daily"
fi
used_address=$address
read_address "$address"
finish_key_replacement
work=$(mktemp -d ./.renew-XXXXXX)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
[ -z "$retire" ] || { send_signed /renew/retire quorate-retirement ''; exit; }
fetch_update
install_update
replace_key "$(field newKeyType)"
echo "renewed $name.crt; it is valid until $(openssl x509 -noout -enddate -in "./$name.crt" | cut -d= -f2)"
[ -n "$daily" ] || field access | tr -d '\000-\011\013-\037' | awk '{ print "  " $0 }' >&2
if [ -f on-renew.sh ]; then : >.reload-due; give_to_owner .reload-due; fi
result=0
if [ -n "$daily" ]; then
  # The job's first run reloads; if it fails, that is left for below. `||` would disable -e in the subshell.
  set +e
  (set -e; schedule)
  result=$?
  set -e
  [ "$result" != 0 ] || exit 0
fi
[ ! -f on-renew.sh ] || sh ./on-renew.sh || fail "the reload command in $PWD/on-renew.sh failed"
rm -f .reload-due
[ "$result" = 0 ]
