#!/bin/sh
# Creates a private key on this machine, and gets a certificate for it. Needs curl, openssl and tar.
# The portal puts the variables url, pin, credential (code or token), cluster, curve and suffix in front of this.
# Secrets are in files, not in arguments.
set -eu
umask 077
# Creates the folder $1, or checks that it is this account's, and no link. Further arguments are conditions for find.
# In a shared folder such as /tmp, another account could have put its own key or script there.
own_folder() {
  path=$1
  shift
  if [ ! -e "$path" ] && [ ! -L "$path" ]; then mkdir "$path"; return; fi
  [ -z "$(find "$path" -prune -type d -user "$(id -u)" "$@")" ] || return 0
  echo "$PWD/${path#./} is a link, belongs to another account, or is open to others: run this in another folder, such as your home folder" >&2
  exit 1
}
# Kept until it is done: after an interruption the same key continues.
work=./quorate-join
own_folder "$work" ! -perm -040 ! -perm -020 ! -perm -004 ! -perm -002
typed=
if [ "${credential:?}" = token ]; then
  secret=${QUORATE_TOKEN:?has to contain the OIDC token of this job}
elif [ -n "${QUORATE_CODE:-}" ]; then
  secret=$QUORATE_CODE
elif (: </dev/tty) 2>/dev/null; then
  printf 'The code that you were given with the link: ' >/dev/tty
  read -r secret </dev/tty
  typed=yes
else
  echo 'there is no terminal to ask for the code: put it into the variable QUORATE_CODE' >&2
  exit 2
fi
printf %s "$secret" >"$work/secret"
if [ ! -e "$work/public" ]; then
  openssl ecparam -name "${curve:?}" -genkey -noout | openssl pkcs8 -topk8 -nocrypt -out "$work/key"
  openssl pkey -in "$work/key" -pubout -out "$work/public"
fi
if [ -n "${pin?}" ]; then set -- -k --pinnedpubkey "$pin"; else set --; fi
while
  status=$(curl -gsS "$@" --max-time 60 -o "$work/response" -w '%{http_code}' --data-urlencode "$credential@$work/secret" \
    --data-urlencode "key@$work/public" --data-urlencode "device=$(uname -n)" "${url:?}")
  [ "$status" = 202 ]
do
  cat "$work/response"
  sleep 5
done
rm "$work/secret"
if [ "$status" != 200 ]; then
  cat "$work/response" >&2
  exit 1
fi
name=$(tar -tf "$work/response" | sed -n '1s,/.*,,p')
# Scripts expect ./NAME. A person gets a folder for each cluster, in which a new kit replaces the old one.
folder=$name
if [ -n "$typed" ]; then
  folder=${cluster:?}-$name-${suffix:?}
elif [ -e "$name" ]; then
  echo "$PWD/$name exists already: move it away, and run this again" >&2
  exit 1
fi
own_folder "./$folder" ! -perm -020 ! -perm -002
mkdir -p "$work/kit"
tar -xf "$work/response" -C "$work/kit"
kit=$work/kit/$name
cp "$work/key" "$kit/$name.key"
quoted=\'$(printf %s "$PWD/$folder" | sed "s/'/'\\\\''/g")\'
if [ -n "$typed" ]; then
  # With absolute paths, every shell can source the settings from any folder.
  replacement=$(printf %s "$quoted" | sed 's/[\\&|]/\\&/g')
  sed "s|=\"[\$]PWD\"/|=$replacement/|" "$kit/$name.env" >"$work/settings"
  mv "$work/settings" "$kit/$name.env"
fi
# A device is named by the first 80 bits of its key's SHA-256.
earlier=
if [ -f "$folder/$name.key" ] && ! cmp -s "$folder/$name.key" "$work/key"; then
  earlier=$(openssl pkey -in "$folder/$name.key" -pubout -outform DER | openssl dgst -sha256 | sed 's/.* //' | cut -c1-20)
fi
example=$(cat "$kit/.example")
mv -f "$kit"/* "$folder"
rm -r "$work"
if [ -n "$earlier" ]; then
  echo "warning: copies of the earlier kit keep working and renewing, unless its device is revoked" >&2
  echo "hint: ask an administrator to run: quorate device revoke $earlier" >&2
fi
echo "your key and certificate are in $PWD/$folder"
cd "./$folder"
# A failure is only a warning: the kit is complete, and may be meant for another network.
try_kit() {
  if ! command -v etcdctl >/dev/null; then echo "not tested, because etcdctl is not installed" >&2; return; fi
  echo "\$ $example"
  if sh -c ". \"./\$1.env\" && $example" sh "$name" </dev/null; then echo "connected to $cluster as $name"
  else echo "warning: the kit is saved, but it could not connect to $cluster" >&2
  fi
}
wants_renewal() {
  printf 'The certificate expires within days. Renew it automatically? [Y/n] ' >/dev/tty
  read -r answer </dev/tty || return 1
  case $answer in '' | [Yy]*) ;; *) return 1 ;; esac
}
[ -z "$typed" ] || try_kit
if [ -e renew.sh ]; then
  if [ -n "$typed" ] && wants_renewal; then
    sh renew.sh --daily </dev/null || echo "warning: until that is fixed, renew it by hand: sh $quoted/renew.sh" >&2
  else
    echo "to renew it automatically, without which it expires within days: sh $quoted/renew.sh --daily"
  fi
fi
echo "README.md in that folder says where to get etcdctl, and what a service needs"
echo "to use $cluster as $name:"
echo "  cd $quoted && . ./$name.env"
