import { shellWord } from '#templates';
import type { PortalEndpoint, Target } from './contact.js';

/** The options with which curl accepts this portal, and nobody else. */
export const curlOptions = ({ pin }: Pick<PortalEndpoint, 'pin'>): string =>
  pin === undefined
    ? '-sS'
    : `-sSk --pinnedpubkey ${shellWord(`sha256//${Buffer.from(pin, 'base64url').toString('base64')}`)}`;

/** What does the same as `quorate join`, on machines with openssl, curl and tar. Secrets are in files, not in arguments. */
export const joinScript = (contact: PortalEndpoint, id: string): string => `#!/bin/sh
# Makes a private key on this machine, and gets a certificate for it.
set -eu
umask 077
url=${shellWord(`${contact.url}/join/${id}/kit`)}
# Kept until it is done: after an interruption the same key goes on.
work=./quorate-join
mkdir -p "$work"
printf 'The code that you were given with the link: ' >/dev/tty
read -r code </dev/tty
printf %s "$code" >"$work/code"
if [ ! -e "$work/public" ]; then
  openssl ecparam -name prime256v1 -genkey -noout | openssl pkcs8 -topk8 -nocrypt -out "$work/key"
  openssl pkey -in "$work/key" -pubout -out "$work/public"
fi
while
  status=$(curl ${curlOptions(contact)} -o "$work/answer" -w '%{http_code}' --data-urlencode "code@$work/code" --data-urlencode "key@$work/public" "$url")
  [ "$status" = 202 ]
do
  cat "$work/answer"
  sleep 5
done
if [ "$status" != 200 ]; then
  cat "$work/answer" >&2
  exit 1
fi
name=$(tar -tf "$work/answer" | sed -n '1s,/.*,,p')
if [ -e "$name" ]; then
  echo "$PWD/$name exists already: move it away, and run this again" >&2
  exit 1
fi
tar -xf "$work/answer"
mv "$work/key" "$name/$name.key"
rm -r "$work"
echo "your key and certificate are in $PWD/$name; next:"
echo "  cd $name && . ./$name.env"
echo "$name/README.md has more"
`;

/**
 * Renews a kit with curl and tar. It never replaces itself and checks the endpoints, so that a compromised portal can't run commands
 * on users' machines.
 */
export const renewScript = (contact: Target, name: string): string => `#!/bin/sh
# Gets a new certificate for your key, and the cluster's current CA certificates and endpoints.
# With --daily, systemd runs this every day from now on.
set -eu
cd "$(dirname "$0")"
if [ "\${1:-}" = --daily ]; then
  units=\${XDG_CONFIG_HOME:-$HOME/.config}/systemd/user
  mkdir -p "$units"
  script=$(printf %s "$PWD/renew.sh" | sed 's/%/%%/g; s/[$]/$$/g; s/["\\\\]/\\\\&/g')
  cat >"$units/quorate-${name}.service" <<END
[Service]
Type=oneshot
ExecStart=/bin/sh "$script"
END
  cat >"$units/quorate-${name}.timer" <<END
[Timer]
OnCalendar=daily
RandomizedDelaySec=6h
Persistent=yes

[Install]
WantedBy=timers.target
END
  systemctl --user daemon-reload
  systemctl --user enable --now quorate-${name}.timer
  exit
fi
umask 077
work=$(mktemp -d ./.renew-XXXXXX)
trap 'rm -rf "$work"' EXIT
status=$(curl ${curlOptions(contact)} --max-time 60 --cert ./${name}.crt --key ./${name}.key -X POST ${shellWord(`${contact.url}/renew/kit`)} -o "$work/response" -w '%{http_code}')
if [ "$status" != 200 ]; then
  echo "the portal did not renew the certificate ($status): $(cat "$work/response")" >&2
  exit 22
fi
for file in ca certificate endpoints; do tar -xOf "$work/response" $file >"$work/$file"; done
endpoints=$(cat "$work/endpoints")
case $endpoints in
  '' | *[!][A-Za-z0-9.:/,_-]*)
    echo 'the portal sent invalid endpoints' >&2
    exit 1
    ;;
esac
chmod 644 "$work/ca" "$work/certificate"
mv "$work/ca" ca.crt
mv "$work/certificate" ./${name}.crt
for file in ./${name}.env ./${name}.ps1 README.md; do
  [ -f "$file" ] || continue
  sed -e "s|^\\( *export ETCDCTL_ENDPOINTS=\\).*|\\1'$endpoints'|" \\
    -e "s|^\\( *[$]env:ETCDCTL_ENDPOINTS = \\)'[^']*'\\([[:space:]]*\\)$|\\1'$endpoints'\\2|" "$file" >"$work/changed"
  cmp -s "$work/changed" "$file" || mv "$work/changed" "$file"
done
`;
