#!/bin/sh
# Creates a private key on this machine, and gets a client kit for it. It can be repeated.
# The portal puts these variables in front of this: portal, url, pin, credential (code or token), tries, cluster, curve, suffix.
# Secrets are in files, not in arguments.
set -eu
umask 077
work=./quorate-join

fail() { echo "error: $1" >&2; exit "${2:-1}"; }

require_tools() {
  missing=
  for tool in "$@"; do command -v "$tool" >/dev/null || missing=${missing:+$missing and }$tool; done
  [ -z "$missing" ] || fail "this machine lacks $missing; install that, and run the line again"
}

# A curl that is built with rustls ignores the pin, and so also accepts a wrong one.
require_pinning() {
  if [ -n "${pin?}" ] && curl -gsk --pinnedpubkey sha256//AAAA --max-time 10 -o /dev/null "${portal:?}/portal.css"; then
    fail "this curl ignores --pinnedpubkey, so it can't verify the portal; open the invitation's link in a browser, or use quorate join"
  fi
}

# Checks that the folder $1, if it exists, is this account's, and no link. Further arguments are conditions for find.
# In a shared folder such as /tmp, another account could have put its own key or script there.
require_own() {
  path=$1
  shift
  [ -e "$path" ] || [ -L "$path" ] || return 0
  require_tools find
  [ -z "$(find "$path" -prune -type d -user "$(id -u)" ! -perm -020 ! -perm -002 "$@")" ] || return 0
  fail "$path is a link, belongs to another account, or is open to others; move it away, or run the line in a folder of your own"
}

# Keeps only a key that the portal may have certified, so that the next run can continue with it.
clean_up() {
  rm -rf "$work/secret" "$work/public" "$work/key.new" "$work/headers" "$work/response" "$work/error" "$work/kit"
  rmdir "$work" 2>/dev/null || true
}

# Sends the secret to the route $1, and sets $status. Further arguments are for curl.
request() {
  route=$1
  shift
  [ -z "$pin" ] || set -- -k --pinnedpubkey "$pin" "$@"
  status=$(curl -gsS --max-time 60 --max-filesize 1000000 -D "$work/headers" -o "$work/response" -w '%{http_code}' \
    --data-urlencode "${credential:?}@$work/secret" "$@" "${url:?}/$route" 2>"$work/error") && return
  [ $? != 90 ] || fail "$portal is not the portal of this line, because its key does not match; ask the administrator for a new invitation"
  fail "the portal $portal does not respond ($(sed 's/^curl: ([0-9]*) //; q' "$work/error")); check your VPN or firewall, and run the line again in this folder"
}

# A proxy in front of the portal responds with a page instead.
refusal() {
  if grep -qi '^content-type: text/plain' "$work/headers"; then head -c 500 "$work/response" | tr -d '\000-\037'
  else echo "$portal responded with the status $status; ask the administrator whether the portal is running"
  fi
}

read_secret() {
  if [ "$credential" = token ]; then
    secret=${QUORATE_TOKEN:?has to contain the OIDC token of this job}
  elif [ -n "${QUORATE_CODE:-}" ]; then
    secret=$QUORATE_CODE
  elif (: </dev/tty) 2>/dev/null; then
    printf 'The code that you were given with the link: ' >/dev/tty
    read -r secret </dev/tty || fail "no code was entered; run the line again"
    mode=ask
  else
    fail 'there is no terminal to ask for the code: put it into the variable QUORATE_CODE' 2
  fi
  printf %s "$secret" >"$work/secret"
}

# Asks again for a mistyped code. Sets $name, and $state to open or used.
open_invitation() {
  while read_secret; request offer; [ "$status" != 200 ]; do
    tries=$((${tries:?} - 1))
    if [ "$mode $status" != 'ask 403' ] || [ "$tries" = 0 ] || grep -qi '^quorate-refusal: ended' "$work/headers"; then
      fail "$(refusal)"
    fi
    echo "warning: $(refusal)" >&2
  done
  read -r state name <"$work/response"
  [ "$state" = used ] || sed 1d "$work/response" >&2
}

# Scripts expect ./NAME. A person gets a folder for each cluster, in which a new kit replaces the old one.
choose_folder() {
  folder=$PWD/$name
  if [ "$mode" = ask ]; then
    named=${cluster:?}-$name-${suffix:?}
    folder=$PWD/$named
    if [ "${PWD##*/}" = "$named" ]; then folder=$PWD
    elif [ ! -e "$folder" ] && [ -f "${HOME:-}/$named/$name.key" ]; then folder=$HOME/$named
    fi
  elif [ -e "$folder" ] && [ "$state" = open ]; then
    fail "$folder exists already; move it away, and run the line again"
  fi
  require_own "$folder"
}

# The portal sends the kit of a used invitation again, but only for the same key.
choose_key() {
  key=$work/key
  [ ! -e "$key" ] || return 0
  if [ "$state" = used ]; then
    key=$folder/$name.key
    [ -f "$key" ] || fail "this invitation was used already; run the line in the same folder as before, or ask the administrator for a new invitation"
    return
  fi
  openssl ecparam -name "${curve:?}" -genkey -noout | openssl pkcs8 -topk8 -nocrypt -out "$key.new"
  mv "$key.new" "$key"
}

request_kit() { request kit --data-urlencode "key@$work/public" --data-urlencode "device=$(uname -n)"; }

# Waits for an approval until the invitation expires.
fetch_kit() {
  openssl pkey -in "$key" -pubout -out "$work/public"
  request_kit
  [ "$status" != 202 ] || cat "$work/response"
  while [ "$status" = 202 ]; do
    sleep 5
    request_kit
  done
  case $status in 400 | 403) rm -f "$work/key" ;; esac
  [ "$status" = 200 ] || fail "$(refusal)"
  mkdir -p "$work/kit"
  tar -xf "$work/response" -C "$work/kit"
}

# Nothing runs before the last line, so an incomplete download does nothing.
# This function must not return, because the invitation's command appends `exit 1` to the script.
main() {
  mode=script state=open folder=
  require_tools curl openssl tar
  require_pinning
  [ -w . ] || fail "you can't write to $PWD; run the line in your home folder"
  mkdir "$work" 2>/dev/null || require_own "$PWD/${work#./}" ! -perm -040 ! -perm -004
  trap clean_up EXIT
  trap 'exit 130' HUP INT TERM
  if [ "$credential" = code ]; then open_invitation; choose_folder; else read_secret; fi
  choose_key
  fetch_kit
  name=$(tar -tf "$work/response" | sed -n '1s,/.*,,p')
  [ -n "$folder" ] || choose_folder
  # Checked again, because another account may have been faster in creating it.
  mkdir "$folder" 2>/dev/null || require_own "$folder"
  cp "$key" "$work/kit/$name/$name.key"
  sh "$work/kit/$name/.setup.sh" "$folder" move </dev/null
  rm -f "$work/key"
  clean_up
  trap - EXIT
  exec sh "$folder/.setup.sh" "$folder" "$mode" </dev/null
}

main
