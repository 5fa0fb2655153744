#!/bin/sh
# Installs one member of a cluster on this host, or updates it. Run it as root. It holds the member's private keys.
#   --uninstall         removes everything but the data
#   --uninstall --data  removes the data as well
#   --replace-ca        after DIR was lost: installs although the member trusts another CA
#   --recover           after the newest copy of DIR was lost: installs although the host was deployed from that copy
# A tar archive follows this script, with the host script, the member's files, and the values that `value` reads.
set -eu
export PATH="/usr/local/sbin:/usr/local/bin:${PATH:-/usr/bin}:/usr/sbin:/usr/bin:/sbin:/bin"
case "$*" in
  "" | --uninstall | "--uninstall --data" | --replace-ca | --recover) option=${1:-} ;;
  *) echo "usage: sh $0 [--uninstall [--data] | --replace-ca | --recover]" >&2; exit 2 ;;
esac
[ "$(id -u)" = 0 ] || { echo "run it as root" >&2; exit 1; }
files=$(mktemp -d)
trap 'rm -rf "$files"' EXIT
tail -n "+$(awk '$0 == "# ARCHIVE" {print NR + 1; exit}' "$0")" "$0" | tar -xf - -C "$files"

value() { sed -n "s/^$1 //p" "$files/values"; }
member=$(value member) data=$(value data) release=$(value release)
host() { sh "$files/host.sh" "$(value command)" "$(value suffix)" "$data" "$member" "$(value port)" "$@"; }
has() { grep -qx "$1" "$files/facts"; }
fact() { sed -n "s/^$1 //p" "$files/facts"; }
refuse() { printf 'error: %s; nothing was changed\nhint: %s\n' "$1" "$2" >&2; exit 1; }

refuse_outdated() {
  refuse "this script is outdated: $1" "write the script from the newest copy of the cluster's folder. If that is lost: copy $(value crl) \
to the machine with that folder, run quorate deploy --recover --crl FILE and quorate deploy --script there, and run the new script with --recover"
}

# The serials of the host's revocation list: each INTEGER of its DER that a time follows.
revoked_serials() {
  fact owner-crl | base64 -d >"$files/crl"
  # During a CA rotation it may be several lists in PEM, which have the same serials.
  if [ "$(head -c 1 "$files/crl")" = - ]; then sed '1d; /^-----END/,$d' "$files/crl" | base64 -d; else cat "$files/crl"; fi |
    od -An -v -tu1 | awk '
      { for (field = 1; field <= NF; field++) byte[size++] = $field }
      END {
        for (at = 0; at < size; ) {
          tag = byte[at++]; count = byte[at++]
          if (count > 128) { octets = count - 128; for (count = 0; octets-- > 0; ) count = count * 256 + byte[at++] }
          if ((tag == 23 || tag == 24) && serial != "") { sub(/^0+/, "", serial); print "revoked " serial }
          serial = ""
          if (tag == 2) for (octet = 0; octet < count; octet++) serial = serial sprintf("%02x", byte[at + octet])
          if (int(tag / 32) % 2 == 0) at += count
        }
      }'
}

check_generation() {
  if revoked_serials | grep -qvxFf "$files/history"; then refuse_outdated "it lacks revocations that this host has"; fi
  if [ "$option" = --recover ]; then return 0; fi
  if has "owner-record .*"; then
    grep -qxF "known $(fact record-generation)" "$files/record" || refuse_outdated "this host was deployed from a newer copy"
  elif grep '^owner-ca ' "$files/facts" | grep -qvxFf "$files/history"; then
    refuse_outdated "this host has a later stage of a CA rotation"
  fi
}

# What wizard/runtime/hosts/conflicts.ts checks over SSH.
check_owner() {
  owner="member $(fact owner-member) of cluster $(fact owner-cluster)"
  [ "$owner" = "member $member of cluster $(value cluster)" ] ||
    refuse "this host has $owner" "check that this is the host of $member; clusters that share a host need cluster.instance"
  if grep -E '^owner-(engine|run) ' "$files/facts" | grep -qvx -e "owner-engine $(value engine)" -e "owner-run $(value run)"; then
    refuse "this host has $owner with another engine or run mode" "uninstall it first, with the script that installed it"
  fi
  if has "owner-ca .*" && ! grep '^owner-ca ' "$files/facts" | grep -qxFf "$files/history"; then
    [ "$option" = --replace-ca ] || refuse "this host trusts another CA" \
      "use the folder that deployed it. If that is lost: sh $0 --replace-ca keeps the data, and every client needs a new kit"
  else check_generation
  fi
  echo "known $(fact record-generation)" >>"$files/record"
}

# Runs the action $1 with the file $2 as its input.
send() {
  action=$1 file=$files/$2
  shift 2
  digest=$(sha256sum <"$file" | cut -d ' ' -f 1)
  host "$action" "$digest" "$@" <"$file"
}

install_release() {
  if [ -e "$files/release" ]; then
    echo "installing the release $release"
    send upload_release release "$release"
    host test_release "$release" || refuse "the new release does not run on this host" "install what it lacks, and run this script again"
  fi
  if has "data .*" && has "program ..*"; then host switch_release "$release" upgrade; else host switch_release "$release" first; fi
}

host inspect >"$files/facts"
if ! has "owner-state .*"; then
  if has "data .*"; then refuse "$data has data of another installation" "move it away first"; fi
elif [ "$option" = --uninstall ] || ! has "owner-state archived"; then
  check_owner
fi

if [ "$option" = --uninstall ]; then
  host remove
  echo "removed $member"
  [ "${2:-}" != --data ] || { host remove_data; echo "removed its data"; }
  exit
fi

# A member that joins can't begin an empty store.
if [ "$(value joins)" != true ] && has "started before" && ! has "data .*"; then
  refuse "the data of $member is gone: $data is empty" \
    "quorate member replace $member, or restore a snapshot; for an empty cluster: sh $0 --uninstall"
fi

[ -z "$release" ] || install_release
[ ! -e "$files/tools" ] || send upload_tools tools "$(value tools)"
host record <"$files/record"
echo "installing settings and certificates"
if [ "$(value portal)" != true ] && has "file .*-portal.service"; then host remove_portal; fi
if [ "$(value upkeep)" != true ] && has "file .*-upkeep.timer"; then host remove_upkeep; fi
send upload_files tree.tar settings
if ! { host restart && host await_upgrade "$(value start-seconds)"; }; then
  [ -n "$release" ] || exit 1
  host roll_back
  echo "error: the member failed with the new release, and was restarted with its previous one" >&2
  exit 1
fi
host await_data
host confirm
value started
exit
# ARCHIVE
